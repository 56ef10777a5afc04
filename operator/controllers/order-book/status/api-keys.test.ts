import { FAULTS_KEY } from '@sluice/contract';
import { expect, test } from 'vitest';
import { bookWith, leaseWith, observedWith, planned } from '../testing/plans.ts';

test('an unusable API key root secret: a condition names the Secret', () => {
  const messageFor = (fault: string) => {
    const observed = observedWith(bookWith({ apiKeys: { secretName: 'spot-keys' } }), {
      pods: [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'spot-0' } }],
      members: [leaseWith({ [FAULTS_KEY]: fault }, 'spot-0')],
    });
    return planned(observed).condition('Degraded')?.message;
  };
  expect(messageFor('SLUICE_API_KEY_SECRET: Too short.')).toBe(
    'Check the key sluice.dev_api-key-secret of Secret spot-keys. spot-0: SLUICE_API_KEY_SECRET: Too short.',
  );
  expect(messageFor('another error')).toBe('spot-0: another error');
});
