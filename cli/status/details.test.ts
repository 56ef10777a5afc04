import { expect, test } from 'vitest';
import { detailsOf } from './details.ts';

function trafficOf(...versions: string[]) {
  const revisions = versions.map((version, index) => ({ hash: `hash${index}`, version, weight: 50 }));
  return detailsOf({ kind: 'AppDeployment', spec: {}, status: { revisions } } as never).traffic;
}

test('the traffic names a revision only if its version is ambiguous', () => {
  expect(trafficOf('2.0.0', '1.0.0')).toBe('50% to 2.0.0, 50% to 1.0.0');
  expect(trafficOf('2.0.0', '2.0.0')).toBe('50% to 2.0.0 (hash0), 50% to 2.0.0 (hash1)');
});

test('the traffic shows the share through the Service if it differs from the weight at the Gateway', () => {
  const revisions = [{ hash: 'a', version: '2', weight: 0, serviceWeight: 50 }];
  const { traffic } = detailsOf({ kind: 'AppDeployment', spec: {}, status: { revisions } } as never);
  expect(traffic).toBe('0% to 2 (50% through the Service)');
});
