import { backupReport, leaderReport, memberReport } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { expect, it } from 'vitest';
import { leaseContent } from './controller.ts';

const leader = leaderReport.write({ sequence: 1n, epoch: 1n, version: '1.0.0' });
const member = memberReport.write({ sequence: 1n, version: '1.0.0', fsyncMs: 2 });

function contentOf(annotations: Record<string, string>): string {
  const lease: Lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'spot', annotations } };
  return JSON.stringify(leaseContent(lease));
}

it.each([
  ["the leader's sequence number", true, leader, leaderReport.write({ sequence: 2n })],
  ["the leader's activity time", false, leader, leaderReport.write({ activeAtMs: 1 })],
  ["a member's sequence number", false, member, memberReport.write({ sequence: 2n, fingerprints: 'f' })],
  ['the latency of a healthy disk', false, member, memberReport.write({ fsyncMs: 9 })],
  ['the latency of a slow disk', true, member, memberReport.write({ fsyncMs: 90 })],
  ['a pause', true, member, memberReport.write({ paused: { id: 't', sequence: 1n } })],
  ['a fence', true, {}, backupReport.write({ isFenced: true })],
])('a change of %s causes a reconcile: %s', (_, isRelevant, before, change) => {
  expect(contentOf({ ...before, ...change }) !== contentOf(before)).toBe(isRelevant);
});
