const time = '2023-11-14T22:13:20Z';
const ready = { type: 'Ready', status: 'True', reason: 'Ready', message: 'All pods are ready.' };
const shared = {
  observedGeneration: 1,
  conditions: [{ ...ready, lastTransitionTime: time, observedGeneration: 1 }],
  replicas: 1,
  readyReplicas: 1,
  selector: 'app=fixture',
  version: '1.0.0',
};
const connections = { drained: 5, closedByApp: 4, severedByDeadline: 3, severedByNode: 2, unknown: 1 };
const ledger = { holder: 'numbers-0/a', epoch: '2', highWater: '1000', remaining: '9223372036854774807' };

/** A status for each kind, with every field of the first v1alpha1 schema. */
export const statuses = {
  AppDeployment: {
    ...shared,
    updatedReplicas: 1,
    currentRevision: 'abc123',
    drainingPods: 1,
    openConnections: 7,
    revisions: [
      {
        hash: 'abc123',
        version: '1.0.0',
        image: 'registry.example/app:1.0.0',
        weight: 100,
        replicas: 1,
        readyReplicas: 1,
        draining: [{ pod: 'app-0', openConnections: 7, oldestSeconds: 30, deadlineTime: time }],
        connections,
      },
    ],
    lastRollout: { from: '0.9.0', to: '1.0.0', startTime: time, completionTime: time, durationSeconds: 0, connections },
  },
  SequenceCounter: { ...shared, ...ledger, counters: [{ name: 'default', ...ledger, ledgerUID: 'lease-uid' }] },
  OrderBook: {
    ...shared,
    leader: 'book-0',
    epoch: '2',
    sequence: '34',
    lag: '0',
    members: [
      {
        name: 'book-0',
        role: 'Leader',
        ready: true,
        version: '1.0.0',
        sequence: '34',
        lag: '0',
        node: 'node-1',
        region: 'west',
      },
    ],
    lastBackupTime: time,
    lastVerifiedRestoreTime: time,
  },
} as const;
