import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { capacityProblem } from './capacity.ts';

function pendingPod(message: string): Pod {
  const condition = { type: 'PodScheduled', status: 'False', message, lastTransitionTime: '1970-01-01T00:00:00Z' };
  return { metadata: { name: 'spot-2' }, status: { conditions: [condition] } } as Pod;
}

test('the demo stops with a remedy once a pod has long lacked resources', () => {
  const full = [pendingPod('0/1 nodes are available: 1 Insufficient cpu.')];
  expect(capacityProblem(full, 5_000)).toBeUndefined();
  expect(capacityProblem(full, 60_000)).toMatch(/Insufficient cpu.*give Docker more/s);
  expect(capacityProblem([pendingPod('waiting for a volume')], 60_000)).toBeUndefined();
});
