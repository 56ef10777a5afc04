import { type AppDeployment, kindNames, slugOf } from '@sluice/api';
import { INSTANCE_LABEL, managedByLabel, NAME_LABEL, OUR_PREFIX } from '../../children/labels.ts';
import { appLabels, revisionSelector } from '../names.ts';

type Spec = Pick<AppDeployment['spec'], 'template' | 'version'>;

const TEMPLATE_HASH_LABEL = 'pod-template-hash';
/** The values of `app.kubernetes.io/name` by which Services and NetworkPolicies select Sluice's own pods. */
const reservedNames = [...kindNames.map(slugOf), 'order-book-backup'];

/** Returns the labels of a revision's pods. The template's labels replace the operator's `app.kubernetes.io` labels. */
export function podLabelsOf(name: string, revision: string, { template, version }: Spec): Record<string, string> {
  const own = template?.metadata?.labels ?? {};
  // With the default name and another instance, the pods would look like those of another AppDeployment.
  const identity = (own[INSTANCE_LABEL] ?? name) === name ? appLabels(name) : {};
  const defaults = { ...managedByLabel, 'app.kubernetes.io/version': version, ...identity };
  // `matchLabelKeys` and the downward API refer to this label, which a Deployment sets to tell its revisions apart.
  const usesHash = JSON.stringify(template?.spec ?? {}).includes(TEMPLATE_HASH_LABEL);
  const hash = usesHash && { [TEMPLATE_HASH_LABEL]: revision };
  return { ...defaults, ...own, ...hash, ...revisionSelector(name, revision) };
}

/** Rejects labels and annotations that are reserved for the operator, or that identify the pods of another resource. */
export function metadataRejection(name: string, { template }: Pick<Spec, 'template'>): string | undefined {
  for (const field of ['labels', 'annotations'] as const) {
    const key = Object.keys(template?.metadata?.[field] ?? {}).find((one) => one.startsWith(OUR_PREFIX));
    if (key !== undefined)
      return `template.metadata.${field}[${key}] is reserved for the operator. Use another key, such as "app"`;
  }
  const { [NAME_LABEL]: appName = '', [INSTANCE_LABEL]: instance = name } = template?.metadata?.labels ?? {};
  const isDefault = appName === 'app-deployment' && instance === name;
  if (isDefault || !reservedNames.includes(appName)) return undefined;
  return `template.metadata.labels[${NAME_LABEL}]: the value ${appName} identifies the pods of other Sluice resources. Use another value`;
}
