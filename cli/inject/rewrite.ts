/** Rewrites the pod templates in manifests. Documents that do not change are copied as they are. */
import {
  DRAIN_ANNOTATION,
  type DrainPlan,
  decisionText,
  drainSettings,
  inject,
  type Surroundings,
  type Template,
  uninject,
  withoutDrainAgent,
} from '@sluice/drain';
import { canonicalJson, isRecord } from '@sluice/runtime';
import { templateProblems, typeOf } from '../convert/inputs.ts';
import { DeployError } from '../errors.ts';
import {
  formatManifest,
  type Manifest,
  type ManifestDocument,
  mapObjects,
  objectsIn,
  withoutNulls,
} from '../manifests/manifest-files.ts';
import { surroundingsOf } from '../manifests/surroundings.ts';

const workloadTypes = ['apps/Deployment', 'apps/StatefulSet', 'apps/DaemonSet', 'argoproj.io/Rollout'];

/** Returns the new template and a message for the user. Throws a DeployError if the template is not valid. */
export type Edit = (
  template: Template,
  surroundings: Surroundings,
) => { readonly template: Template; readonly message: string };

export function injecting(image: string): Edit {
  return (template, surroundings) => {
    const result = inject(template, image, surroundings);
    if (result.kind === 'unsupported') throw new DeployError(result.why);
    if (result.kind === 'skipped') return { template: result.template, message: `skipped. ${result.why}` };
    return { template: result.template, message: planLines(result.plan, template).join('\n  ') };
  };
}

function planLines({ ports, preStopFirst }: DrainPlan, { spec }: Template): string[] {
  const drained = ports.filter(({ mode }) => mode !== 'Ignore').map(({ port }) => port);
  const { portModes, preStop } = drainSettings;
  const modes = ports.map(({ port, mode }) => `${port}=${mode}`).join();
  const hasHook = withoutDrainAgent({ spec }).spec.containers.some(({ lifecycle }) => lifecycle?.preStop !== undefined);
  const hook = `The preStop hook runs ${preStopFirst ? 'when the drain starts' : 'after the drain'}. To change that, set ${preStop.key}: ${preStopFirst ? 'After' : 'Before'}.`;
  return [
    drained.length === 0 ? 'has no port to drain' : `drains connections to port ${drained.join(', ')}`,
    ...ports.map((one) => `${one.isDoubtful ? 'warning: ' : ''}${decisionText(one)}`),
    `To change a mode, annotate the pod template with ${portModes.key}: "${modes}" and edit it.`,
    ...(hasHook ? [hook] : []),
  ];
}

export const uninjecting: Edit = (before) => {
  const template = uninject(before);
  return { template, message: isSame(template, before) ? 'unchanged' : 'drain agent removed' };
};

/** Returns the documents as one YAML stream, and a report on each workload. Throws a DeployError that lists all problems. */
export function rewriteDocuments(
  documents: readonly ManifestDocument[],
  edit: Edit,
): { yaml: string; report: string[] } {
  const [report, problems]: [string[], string[]] = [[], []];
  const objects = documents.flatMap(({ value }) => objectsIn(withoutNulls(value)));
  let edits = 0;
  const rewrite = (value: Manifest): Manifest => {
    const { kind, metadata, spec } = value;
    if (!workloadTypes.includes(typeOf(value))) return value;
    const title = `${kind} ${isRecord(metadata) ? metadata.name : '(unnamed)'}`;
    try {
      const { template, message } = editWorkload(metadata, spec, (one) =>
        edit(one, surroundingsOf(withoutNulls(value), objects)),
      );
      report.push(`${title}: ${message}`);
      if (template === undefined) return value;
      edits++;
      return { ...value, spec: { ...(spec as object), template } };
    } catch (error) {
      if (!(error instanceof DeployError)) throw error;
      problems.push(`${title}: ${error.message}`);
      return value;
    }
  };
  const texts = documents.map(({ text, value }) => {
    const editsBefore = edits;
    const rewritten = mapObjects(value, rewrite);
    return edits > editsBefore ? formatManifest(rewritten as object) : text;
  });
  if (problems.length > 0)
    throw new DeployError(['nothing was printed, because the input has problems:', ...problems].join('\n  '));
  return { yaml: texts.join(''), report };
}

/** The result has no template if the workload does not change. */
function editWorkload(
  metadata: unknown,
  spec: unknown,
  edit: (template: Template) => ReturnType<Edit>,
): { template?: Template; message: string } {
  if (isRecord(spec) && spec.workloadRef !== undefined)
    return { message: 'skipped. Its pod template is in the workload that spec.workloadRef names.' };
  const before = withoutNulls(isRecord(spec) ? spec.template : undefined);
  const [problem] = templateProblems(before);
  if (problem !== undefined) throw new DeployError(problem);
  const annotations = isRecord(metadata) && isRecord(metadata.annotations) ? metadata.annotations : {};
  const misplaced = Object.keys(annotations).find((key) => key.startsWith(DRAIN_ANNOTATION));
  if (misplaced !== undefined)
    throw new DeployError(`Move the annotation ${misplaced} to spec.template.metadata.annotations.`);
  const { template, message } = edit(before as Template);
  return isSame(template, before) ? { message } : { template, message };
}

function isSame(a: unknown, b: unknown): boolean {
  return canonicalJson(a) === canonicalJson(b);
}
