/** Finds what no condition reports: limits that are about to be reached, and damage that has already been done. */

import type { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { MAX_VALUE } from '@sluice/contract';
import { severedCount, severedText } from '@sluice/drain';
import { rfc3339 } from '@sluice/runtime';
import { Cron } from 'croner';
import { type ClientNames, clientsText, heldDrainRemedy, heldDrains } from '../../inventory/drain-clients.ts';
import { advice, type Finding, notice, problem } from '../finding.ts';
import type { Certificate, Observed } from '../observed.ts';
import { isHibernated } from './availability.ts';

const HOUR_MS = 3_600_000;
// These are the thresholds of the alerts, so that `status` explains an alert that fires.
const COUNTER_USED_RATIO = 0.9;
const VOLUME_USED_PERCENT = 85;
const CERTIFICATE_NOTICE_MS = 7 * 24 * HOUR_MS;
const CERTIFICATE_PROBLEM_MS = 6 * HOUR_MS;
const SNAPSHOT_OVERDUE_MS = HOUR_MS;

export function riskFindings({ resource, certificate, clientNames, nowMs }: Observed): Finding[] {
  const findings = certificate === undefined ? [] : certificateFindings(certificate, nowMs);
  if (resource.kind === 'AppDeployment')
    findings.push(...severedConnections(resource), ...heldPods(resource, clientNames));
  if (resource.kind === 'SequenceCounter') findings.push(...exhaustedCounters(resource));
  if (resource.kind === 'OrderBook') findings.push(...fillingVolumes(resource), ...backupGaps(resource));
  if (resource.kind === 'OrderBook' && !isHibernated(resource)) findings.push(...overdueSnapshot(resource, nowMs));
  return findings;
}

function certificateFindings(certificate: Certificate, nowMs: number): Finding[] {
  const { secret } = certificate;
  const next = advice(
    `Store a valid certificate and its key in Secret ${secret}. The pods load them without a restart.`,
  );
  if (certificate.state === 'missing')
    return [problem('SecretMissing', `Secret ${secret} in spec.tls does not exist.`, next)];
  if (certificate.state !== 'parsed')
    return [problem('CertificateInvalid', `Secret ${secret} has no certificate in tls.crt.`, next)];
  const { notBeforeMs, notAfterMs } = certificate;
  const leftMs = notAfterMs - nowMs;
  const subject = `The certificate in Secret ${secret}`;
  if (leftMs <= 0) return [problem('CertificateExpired', `${subject} expired at ${rfc3339(notAfterMs)}.`, next)];
  if (leftMs >= CERTIFICATE_NOTICE_MS) return [];
  // A short-lived certificate is always close to its expiry. cert-manager renews it with a third of its lifetime left.
  const report = leftMs < Math.max(CERTIFICATE_PROBLEM_MS, (notAfterMs - notBeforeMs) / 4) ? problem : notice;
  return [report('CertificateExpiring', `${subject} expires at ${rfc3339(notAfterMs)}.`, next)];
}

function heldPods({ status }: AppDeployment, names: ClientNames | undefined): Finding[] {
  return heldDrains(status).map(({ pod, clients = [] }) =>
    notice(
      'DrainHeld',
      `The drain of pod ${pod} is held by ${clientsText(clients, names)}.`,
      advice(heldDrainRemedy(status)),
    ),
  );
}

function severedConnections({ status }: AppDeployment): Finding[] {
  if (status?.lastRollout === undefined) return [];
  const { to, connections } = status.lastRollout;
  if (severedCount(connections) === 0) return [];
  const message = `The rollout of version ${to} severed connections: ${severedText(connections)}.`;
  let next = '';
  if (connections.severedByApp !== undefined) next = "Handle SIGTERM, or set the port's drainMode to Connection.";
  if (connections.severedByDeadline > 0) next = 'Raise spec.drain.deadlineSeconds, or make clients reconnect sooner.';
  return [notice('ConnectionsSevered', message, advice(next))];
}

function exhaustedCounters({ metadata, spec, status }: SequenceCounter): Finding[] {
  return spec.counters.flatMap(({ name, start, step, max = Number(MAX_VALUE), cycle }) => {
    const remaining = status?.counters?.find((one) => one.name === name)?.remaining;
    const capacity = Math.floor((max - start) / step) + 1;
    if (cycle === true || remaining === undefined || 1 - Number(remaining) / capacity < COUNTER_USED_RATIO) return [];
    return problem(
      remaining === '0' ? 'CounterExhausted' : 'CounterNearlyExhausted',
      `Counter ${name} has ${remaining} of ${capacity} numbers left to reserve.`,
      advice('Raise its max in spec.counters.', `kubectl edit seqc/${metadata.name}`),
    );
  });
}

function fillingVolumes({ metadata, spec, status }: OrderBook): Finding[] {
  const filling = status?.members?.filter(({ diskUsed = 0 }) => diskUsed >= VOLUME_USED_PERCENT) ?? [];
  if (filling.length === 0) return [];
  const usage = filling.map(({ name, diskUsed }) => `${diskUsed}% on ${name}`).join(', ');
  const next = advice(`Raise spec.storage.size, which is ${spec.storage.size}.`, `kubectl edit ob/${metadata.name}`);
  return [problem('VolumeFilling', `Volume usage is ${usage}.`, next)];
}

function backupGaps({ metadata, status }: OrderBook): Finding[] {
  const gaps = status?.backup?.gaps ?? 0;
  if (gaps === 0) return [];
  const next = advice('Check the backup target for missing objects.', `kubectl sluice backup list ${metadata.name}`);
  return [notice('BackupGaps', `Intervals in the recovery window that cannot be restored: ${gaps}.`, next)];
}

function overdueSnapshot({ metadata, spec, status }: OrderBook, nowMs: number): Finding[] {
  if (spec.backup === undefined || status?.lastBackupTime === undefined) return [];
  const dueMs = nextRunMs(spec.backup.schedule, status.lastBackupTime);
  if (dueMs === undefined || nowMs - dueMs < SNAPSHOT_OVERDUE_MS) return [];
  const next = advice('Check the log of the backup pod.', `kubectl logs ${metadata.name}-backup-0`);
  return [problem('BackupStale', `The snapshot that was due at ${rfc3339(dueMs)} has not been taken.`, next)];
}

function nextRunMs(schedule: string, after: string): number | undefined {
  try {
    return new Cron(schedule, { utcOffset: 0, paused: true }).nextRun(new Date(after))?.getTime();
  } catch {
    // The Accepted condition reports an invalid schedule.
    return undefined;
  }
}
