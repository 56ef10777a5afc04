/** The `kubectl sluice status` command. */
import { allKinds } from '@sluice/api';
import { OPERATOR_ARGUMENT } from '../inventory/operator.ts';
import { findResource, listResources } from '../inventory/resources.ts';
import { readLog } from '../logs/pod-log.ts';
import { EXIT_FAILURE, UsageError } from '../plugin/errors.ts';
import { allNamespacesOption, outputOption, type ViewFlags, watchOption } from '../plugin/flags.ts';
import { clusterArguments } from '../plugin/kubectl.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { findKind, parseReference } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { showView, type View } from '../plugin/view.ts';
import { type Assessment, hasProblem } from './assess.ts';
import { type Finding, isProblem, withFlags } from './finding.ts';
import { readFleetUpgrades } from './fleet-upgrade.ts';
import { injectedKind, readInjectedWorkloads } from './injected-workloads.ts';
import { type Assessments, readAssessments, readOperatorAssessments } from './read-assessments.ts';
import { renderAssessments } from './render.ts';

const excerpt = { tailLines: 8, limitBytes: 8 * 1024, timeoutMs: 3_000 };
const MAX_EXCERPTS = 3;

export function addStatusCommand({ program, action }: Plugin): void {
  program
    .command('status')
    .description('Explain the state of a resource, its cause and the next step.')
    .argument(
      '[resource]',
      'KIND/NAME, NAME, pod/NAME, KIND or "operator" (default: all resources that run pods, and all workloads with the drain agent)',
    )
    .argument('[name]', 'name of the resource, after KIND')
    .addOption(allNamespacesOption())
    .addOption(watchOption())
    .addOption(outputOption())
    .addHelpText(
      'after',
      '\nExits with 1 if it finds a problem or a resource that is still starting, and with 0 otherwise.',
    )
    .action(
      action((session, resource: string | undefined, name: string | undefined, flags: ViewFlags) => {
        const argument = name === undefined ? resource : `${resource}/${name}`;
        return showView(session, flags, () => readStatus(session, argument, flags));
      }),
    );
}

async function readStatus(session: Session, argument: string | undefined, flags: ViewFlags): Promise<View> {
  const { isList, notChecked, items: selected } = await select(session, argument, flags);
  const items = await Promise.all(selected.map((one) => complete(session, one, selected.length === 1)));
  return {
    data: isList ? { items, notChecked } : { ...items[0], notChecked },
    text: renderAssessments({ items, notChecked }, session.clock.now()),
    exitCode: items.some((item) => hasProblem(item) || item.state === 'Starting') ? EXIT_FAILURE : 0,
  };
}

async function select(
  session: Session,
  argument: string | undefined,
  { allNamespaces }: ViewFlags,
): Promise<Assessments & { readonly isList: boolean }> {
  if (argument === OPERATOR_ARGUMENT)
    return { ...(await readOperatorAssessments(session, session.namespace)), isList: true };
  const [kind = '', name] = argument?.split('/') ?? [];
  if (findKind(kind, allKinds) === allKinds.FleetUpgrade) {
    const items = await readFleetUpgrades(session.client, name === undefined ? undefined : parseReference(name).name);
    return { items, notChecked: [], isList: name === undefined };
  }
  const namespace = allNamespaces ? '' : session.namespace;
  const isList = argument === undefined || (findKind(argument) ?? injectedKind(argument)) !== undefined;
  if (!isList && allNamespaces) throw new UsageError('--all-namespaces cannot be used with a name. Use --namespace');
  if (injectedKind(kind) !== undefined) {
    const injected = await readInjectedWorkloads(session.client, { namespace, kind: injectedKind(kind), name });
    const cause = injected.notChecked.map((failure) => `. Not checked: ${failure}`).join('');
    if (!isList && injected.items.length === 0)
      throw new Error(`found no pod of ${argument} with the drain agent in namespace ${namespace}${cause}`);
    return { ...injected, isList };
  }
  const resources = isList
    ? await listResources(session.client, namespace, argument === undefined ? undefined : [argument])
    : [await findResource(session, argument)];
  const parts = [
    await readAssessments(session, { namespace, readsCertificates: true }, resources),
    ...(argument === undefined ? [await readInjectedWorkloads(session.client, { namespace })] : []),
  ];
  return {
    items: parts.flatMap(({ items }) => items),
    notChecked: [...new Set(parts.flatMap(({ notChecked }) => notChecked))],
    isList,
  };
}

/** Adds log excerpts, and the flags without which a suggested command would run against another cluster. */
async function complete(session: Session, assessment: Assessment, showsLogs: boolean): Promise<Assessment> {
  const { namespace: _, ...cluster } = session.flags;
  const findings = assessment.findings.map(async (finding, index) => {
    const explained = showsLogs && index < MAX_EXCERPTS ? await withExcerpt(session, finding) : finding;
    return withFlags(explained, clusterArguments(cluster));
  });
  return { ...assessment, findings: await Promise.all(findings) };
}

async function withExcerpt({ cluster }: Session, finding: Finding): Promise<Finding> {
  if (finding.log === undefined || !isProblem(finding)) return finding;
  // If the log cannot be read, the suggested command reports why.
  const lines = await Array.fromAsync(readLog(cluster, finding.log, excerpt)).catch(() => []);
  return { ...finding, log: { ...finding.log, lines: lines.map(({ text }) => text) } };
}
