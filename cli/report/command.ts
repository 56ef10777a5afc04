/** The `kubectl sluice report` command. */
import { namespacedKinds } from '@sluice/api';
import { build } from '@sluice/contract';
import { type KubeObject, rfc3339 } from '@sluice/runtime';
import { OPERATOR_ARGUMENT } from '../inventory/operator.ts';
import { OptionalReads } from '../inventory/optional-reads.ts';
import { findResource, listResources, type SluiceResource } from '../inventory/resources.ts';
import { forEachSource, logSources, readLog } from '../logs/pod-log.ts';
import { UsageError } from '../plugin/errors.ts';
import { allNamespacesOption } from '../plugin/flags.ts';
import { formatData } from '../plugin/output.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { Session } from '../plugin/session.ts';
import { readAssessments } from '../status/read-assessments.ts';
import { renderAssessments } from '../status/render.ts';
import { readClusterVersions } from '../version/versions.ts';
import { type AddFile, writeArchive } from './archive.ts';
import { collectObjects } from './collect.ts';
import { Redactor } from './redactor.ts';

const logLimits = { tailLines: 5_000, limitBytes: 8 * 1024 * 1024, timeoutMs: 30_000 };

interface Flags {
  readonly allNamespaces?: boolean;
  readonly file?: string;
  readonly logs?: boolean;
}

export function addReportCommand({ program, action }: Plugin): void {
  program
    .command('report')
    .description('Write a redacted support bundle with resources, their children, events and the operator.')
    .argument('[resource]', 'KIND/NAME, NAME or "operator" (default: all resources)')
    .addOption(allNamespacesOption())
    .option('-f, --file <path>', 'archive to create (default: sluice-report-TIME.tar.gz)')
    .option('--logs', `include the last ${logLimits.tailLines} lines of each container, and of its previous run`)
    .addHelpText(
      'after',
      '\nObjects and logs that cannot be read are listed in report.yaml, and do not fail the command.',
    )
    .action(action(writeReport));
}

async function writeReport(session: Session, argument: string | undefined, flags: Flags): Promise<void> {
  const { client, clock, progress, print, warn } = session;
  if (argument !== undefined && flags.allNamespaces)
    throw new UsageError('--all-namespaces cannot be used with a name. Use --namespace');
  const namespace = flags.allNamespaces ? '' : session.namespace;
  const time = rfc3339(clock.now());
  const { file = `sluice-report-${time.replace(/[-:]/g, '')}.tar.gz` } = flags;
  const reads = new OptionalReads();
  const resources = await selectResources(session, namespace, argument);
  await writeArchive(file, clock.now(), async (add) => {
    progress('Collecting objects and events');
    const objects = await collectObjects(client, reads, namespace, resources);
    const redactor = new Redactor(objects);
    const addText: AddFile = (name, text) => add(name, redactor.text(text));
    for (const [name, group] of Map.groupBy(objects, fileOf)) {
      add(name, group.map((object) => formatData(redactor.object(object), 'yaml')).join('\n---\n'));
    }
    addText('status.txt', renderAssessments(await readAssessments(session, { namespace }, resources), clock.now()));
    if (flags.logs) await addLogs(session, reads, objects, addText);
    const { kubernetes, operators } = await readClusterVersions(session);
    const notCollected = reads.failures.map((failure) => redactor.text(failure));
    add('report.yaml', formatData({ time, plugin: build.release, kubernetes, operators, notCollected }, 'yaml'));
  });
  for (const failure of reads.failures) warn(`not collected: ${failure}`);
  print(`Wrote ${file}. Review it before you share it: messages and logs can contain sensitive data in any format.`);
}

async function selectResources(
  session: Session,
  namespace: string,
  argument: string | undefined,
): Promise<SluiceResource[]> {
  if (argument === undefined) return listResources(session.client, namespace, Object.keys(namespacedKinds));
  return argument === OPERATOR_ARGUMENT ? [] : [await findResource(session, argument)];
}

function fileOf({ kind, metadata }: KubeObject): string {
  return `${metadata.namespace}/${kind.toLowerCase()}.yaml`;
}

async function addLogs(
  { cluster, progress }: Session,
  reads: OptionalReads,
  objects: readonly KubeObject[],
  add: AddFile,
): Promise<void> {
  const pods = objects.filter(({ kind }) => kind === 'Pod');
  const sources = pods.flatMap((pod) => [...logSources(pod, false), ...logSources(pod, true)]);
  let started = 0;
  await forEachSource(sources, async (source) => {
    const { namespace, pod, container, previous } = source;
    const name = `${namespace}/logs/${pod}/${container}${previous ? '.previous' : ''}.log`;
    progress(`Collecting ${name} (${++started} of ${sources.length})`);
    const lines = await reads.attempt(name, Array.fromAsync(readLog(cluster, source, logLimits)));
    if (lines !== undefined) add(name, lines.map(({ time, text }) => `${time} ${text}`).join('\n'));
  });
}
