import { PREVIOUS_RELEASE, RELEASE } from '@sluice/api';
import { expect, test } from 'vitest';
import { authRejection } from './acceptance.ts';

test('a counter that accepts ServiceAccount tokens must list its subjects', () => {
  const auth = { jwt: { issuer: 'https://kubernetes.default.svc.cluster.local', audience: 'numbers' } };
  const listed = { name: 'invoices', subjects: ['system:serviceaccount:shop:billing'] };
  const counters = [listed, { name: 'refunds' }];
  expect(authRejection({ version: RELEASE, auth, counters })?.message).toContain('subjects of the counter refunds');
  expect(authRejection({ version: RELEASE, auth, counters: [listed] })).toBeUndefined();
  expect(authRejection({ version: PREVIOUS_RELEASE, auth, counters })).toBeUndefined();
});
