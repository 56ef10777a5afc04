import type { ErrorDefinition } from '@sluice/kit';
import type { ErrorCode, ErrorCodes } from '../compare/error-codes.ts';
import { importDefinitions } from './definition-tables.ts';
import { sortedRecord, sortedSet } from './sorted.ts';
import { captures, type Source } from './sources.ts';

export async function extractErrorCodes(root: string, sources: readonly Source[]): Promise<ErrorCodes> {
  const definitions = await importDefinitions<ErrorDefinition & { binary?: number }>(root, sources, 'defineErrors');
  const ofClients = sources.flatMap(({ text }) => captures(text, /new ServiceError\(\s*'(SLUICE_\w+)'/g));
  return sortedRecord<ErrorCode>([
    ...ofClients.map((code) => [code, { statuses: [] }] as const),
    ...Array.from(
      Map.groupBy(definitions, ({ code }) => code),
      ([code, group]) => {
        const binary = group.find((definition) => definition.binary !== undefined)?.binary;
        const statuses = sortedSet(group.map(({ status }) => status));
        return [code, { statuses, ...(binary !== undefined && { binary }) }] as const;
      },
    ),
  ]);
}
