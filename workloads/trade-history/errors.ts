import { defineErrors } from '@sluice/kit';

export const historyErrors = defineErrors({
  unavailable: {
    code: 'SLUICE_HISTORY_UNAVAILABLE',
    status: 503,
    title: 'The trade history cannot reach its database or one of its sources',
    retryAfterSeconds: 1,
  },
  noAccounts: {
    code: 'SLUICE_HISTORY_NO_ACCOUNTS',
    status: 503,
    title: 'The trade history has read neither account events nor backups, which are its sources of account data',
    retryAfterSeconds: 5,
  },
  behind: {
    code: 'SLUICE_HISTORY_BEHIND',
    status: 503,
    title: 'The trade history cannot confirm that it has the requested command',
    retryAfterSeconds: 1,
  },
  shards: { code: 'SLUICE_HISTORY_SHARDS', status: 500, title: 'The trade history has another number of shards' },
  dependentObjects: {
    code: 'SLUICE_HISTORY_DEPENDENT_OBJECTS',
    status: 500,
    title: "A user's database objects depend on tables that a migration replaces",
  },
  gap: { code: 'SLUICE_HISTORY_GAP', status: 500, title: 'A source lacks data that the trade history has not read' },
  differs: { code: 'SLUICE_HISTORY_DIFFERS', status: 500, title: 'A source contradicts the trade history' },
  archived: {
    code: 'SLUICE_HISTORY_ARCHIVED',
    status: 409,
    title: 'The operation needs rows that have moved to the archive',
  },
  archiveDiffers: {
    code: 'SLUICE_HISTORY_ARCHIVE_DIFFERS',
    status: 500,
    title: 'An archive file differs from the rows that were written to it',
  },
});
