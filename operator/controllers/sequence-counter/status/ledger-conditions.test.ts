import type { SequenceCounter } from '@sluice/api';
import { expect, test } from 'vitest';
import type { Model } from '../assess.ts';
import { placementOf } from '../ledger/location.ts';
import { ledgerPlaced } from './ledger-conditions.ts';

test('a store error no longer counts after the migration is abandoned', () => {
  const reasonWith = (store: object): string | undefined => {
    const counter = { spec: { store }, status: { conditions: [{ type: 'LedgerPlaced' }] } } as SequenceCounter;
    const reports: Model['reports'] = { ledger: [], store: ['refused'], usable: [], notReady: [] };
    return ledgerPlaced({ counter, placement: placementOf(counter, undefined), reports } as Model)?.reason;
  };
  expect(reasonWith({ type: 'Redis', redis: { secretName: 'typo' } })).toBe('StoreUnusable');
  expect(reasonWith({ type: 'Lease' })).toBe('InPlace');
});
