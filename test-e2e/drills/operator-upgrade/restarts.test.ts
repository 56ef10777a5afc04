import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { restartedPods } from './restarts.ts';

function pod(metadata = {}, { restarts = 0, sidecarRestarts = 0 } = {}) {
  return {
    metadata: { name: 'spot-0', uid: 'a', ...metadata },
    status: {
      containerStatuses: [{ restartCount: restarts }],
      initContainerStatuses: [{ restartCount: sidecarRestarts }],
    },
  } as Pod;
}

test.for([
  ['a new label', [pod({ labels: { added: 'true' } })], []],
  ['a replacement with the same name', [pod({ uid: 'b' })], ['spot-0']],
  ['a pod that is still terminating', [pod({ deletionTimestamp: '2026-01-01T00:00:00Z' })], ['spot-0']],
  ['a deleted pod', [], ['spot-0']],
  ['a surge pod', [pod(), pod({ name: 'spot-1', uid: 'b' })], ['spot-1']],
  ['a restarted container', [pod({}, { restarts: 1 })], ['spot-0']],
  ['a restarted sidecar', [pod({}, { sidecarRestarts: 1 })], ['spot-0']],
] as const)('restartedPods with %s', ([, after, expected]) => {
  expect(restartedPods([pod()], after)).toEqual(expected);
});
