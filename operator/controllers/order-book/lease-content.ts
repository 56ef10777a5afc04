import { backupDirectives, backupReport, leaderDirectives, leaderReport, memberReport } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { readFaults } from '../children/degraded.ts';
import { readReport } from './members/members.ts';
import { readNodeSignals } from './nodes/signals.ts';

const codecs = [leaderReport, leaderDirectives, memberReport, backupReport, backupDirectives];

/** Returns the content of an OrderBook's Lease whose change causes a reconcile. */
export function leaseContent(lease: Lease): unknown {
  return [
    codecs.map((codec) => codec.stableContent(lease)),
    // Of the volatile fields, only the leader's sequence number and the latency of a slow disk count.
    readReport(lease),
    readNodeSignals(lease),
    readFaults(lease),
  ];
}
