import { formatTable, singleLine } from '@sluice/kit/terminal-text';
import { formatAge } from '../plugin/duration.ts';
import type { Assessment } from './assess.ts';
import { type Finding, isProblem } from './finding.ts';
import type { Assessments } from './read-assessments.ts';

const MAX_PODS = 12;

export function renderAssessments({ items, notChecked }: Assessments, nowMs: number): string {
  if (items.length === 0) return 'No Sluice resources found.';
  const reports = items.map((assessment) => renderAssessment(assessment, nowMs)).join('\n\n---\n\n');
  return notChecked.length === 0 ? reports : `${reports}\n\nNot checked: ${notChecked.join(', ')}`;
}

function renderAssessment(assessment: Assessment, nowMs: number): string {
  const { kind, namespace, name, state, findings } = assessment;
  const sections = [
    `${kind} ${namespace === '' ? name : `${namespace}/${name}`}: ${state}`,
    ...findings.map((finding) => renderFinding(finding, nowMs)),
    renderDetails(assessment),
    renderPods(assessment, nowMs),
    renderWarnings(assessment, nowMs),
  ];
  return sections.filter((section) => section !== '').join('\n\n');
}

function renderFinding(finding: Finding, nowMs: number): string {
  const { reason, since, message, log, nextStep, commands } = finding;
  return [
    `${isProblem(finding) ? 'Problem' : 'Notice'}: ${reason}${since === undefined ? '' : ` (for ${formatAge(since, nowMs)})`}`,
    ...message.trim().split('\n'),
    ...(log?.lines ?? []).map((line) => `| ${line}`),
    ...(nextStep === '' ? [] : [`Next step: ${nextStep}`]),
    ...commands.map((command) => `  ${command}`),
  ].join('\n  ');
}

function renderDetails({ version, details }: Assessment): string {
  const rows = Object.entries({ version, ...details }).flatMap(([key, value]) => {
    const words = key.replace(/[A-Z]/g, ' $&').toLowerCase();
    return value ? [{ label: `${words.charAt(0).toUpperCase()}${words.slice(1)}:`, value }] : [];
  });
  const width = Math.max(...rows.map(({ label }) => label.length));
  return rows.map(({ label, value }) => `${label.padEnd(width)}  ${singleLine(value)}`).join('\n');
}

function renderPods({ kind, pods }: Assessment, nowMs: number): string {
  if (pods.length === 0) return '';
  const unreadyFirst = pods.toSorted((a, b) => Number(a.status === 'Ready') - Number(b.status === 'Ready'));
  const roleHeader = pods.some(({ role }) => role !== undefined) ? [kind === 'AppDeployment' ? 'VERSION' : 'ROLE'] : [];
  const rows = unreadyFirst.slice(0, MAX_PODS).map(({ name, status, role, restarts, node, created }) => {
    return [name, status, restarts, formatAge(created, nowMs), node, ...roleHeader.map(() => role)];
  });
  const table = formatTable(['POD', 'STATUS', 'RESTARTS', 'AGE', 'NODE', ...roleHeader], rows);
  return pods.length > MAX_PODS ? `${table}\nand ${pods.length - MAX_PODS} more` : table;
}

function renderWarnings({ warnings, findings }: Assessment, nowMs: number): string {
  const others = warnings.filter(({ reason }) => !findings.some((finding) => finding.reason === reason));
  const rows = others.map(({ time, reason, message }) => [reason, formatAge(time, nowMs), message]);
  return rows.length === 0 ? '' : formatTable(['EARLIER WARNING', 'AGE', 'MESSAGE'], rows);
}
