import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { dashboardGenerator } from '../../../config/grafana/source/generator.ts';
import { crdGenerator } from './crd.ts';
import type { GeneratedFile, Generator } from './generator.ts';
import { defaultCatalog } from './version.ts';

// Derives the Helm chart's CRDs, RBAC rules, admission policies and small objects from the kustomize files. The chart's
// Deployment is written by hand; hack/build/chart/values.integration.test.ts compares the complete output of both tools.

const CHART = 'charts/sluice';
const DEFAULT_NAMESPACE = 'sluice-system';
const WATCHED_NAMESPACE = 'WATCHED_NAMESPACE';
const namespacedKinds = ['NetworkPolicy', 'PodDisruptionBudget', 'Role', 'RoleBinding', 'Service', 'ServiceAccount'];

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly namespace?: string; readonly labels?: object };
  readonly subjects?: readonly object[];
}

interface Template {
  readonly name: string;
  /** Paths relative to `config`. */
  readonly sources: readonly string[];
  /** The `if` or `range` action that encloses the objects. */
  readonly action?: string;
  readonly edit?: (manifest: Manifest) => Manifest;
  /** Text of the objects' YAML, and the template text that replaces it. */
  readonly replace?: readonly [string, string];
}

const templates: readonly Template[] = [
  { name: 'rbac', sources: ['rbac/service-account.yaml', 'rbac/leader-election.yaml', 'rbac/user-roles.yaml'] },
  {
    name: 'rbac-all-namespaces',
    sources: ['rbac/rules/role.yaml', 'rbac/cluster-role-binding.yaml', 'rbac/cluster-reader.yaml'],
    action: 'if not .Values.watchNamespaces',
  },
  {
    name: 'rbac-watched-namespaces',
    sources: ['rbac/rules/role.yaml', 'namespaced/watched/role-binding.yaml'],
    action: 'range .Values.watchNamespaces',
    edit: (manifest) => ({
      ...manifest,
      kind: manifest.kind.replace(/^Cluster/, ''),
      metadata: { ...manifest.metadata, namespace: WATCHED_NAMESPACE },
    }),
  },
  { name: 'ledger-policy', sources: ['admission/ledger-policy.yaml'], action: 'if .Values.admissionPolicies.ledger' },
  {
    name: 'operator-policy',
    sources: ['admission/operator-policy.yaml'],
    action: 'if .Values.admissionPolicies.operator',
  },
  {
    name: 'pod-template-policy',
    sources: ['admission/strict/pod-template-policy.yaml'],
    action: 'if .Values.admissionPolicies.strictPodTemplates',
  },
  // With one replica, the budget would block every drain of its node.
  { name: 'disruption-budget', sources: ['manager/disruption-budget.yaml'], action: 'if gt (int .Values.replicas) 1' },
  {
    name: 'network-policy',
    sources: ['manager/network-policy.yaml'],
    action: 'if .Values.networkPolicy.enabled',
    replace: [
      '      ports:\n',
      '        {{- range .Values.networkPolicy.scraperPeers }}\n        - {{ toJson . }}\n        {{- end }}\n      ports:\n',
    ],
  },
  {
    name: 'priority-class',
    sources: ['manager/priority-class.yaml'],
    action: 'if eq .Values.priorityClassName "sluice-operator"',
  },
  { name: 'service', sources: ['manager/service.yaml'] },
];

export const chartGenerator: Generator = {
  name: 'chart',
  directories: [`${CHART}/templates/generated`, `${CHART}/files`],
  files: () => [
    ...templates.map(templateFile),
    ...crdGenerator.files().map(({ path, content }) => ({ path: path.replace(/^crds/, `${CHART}/files`), content })),
    { path: `${CHART}/files/catalog.yaml`, content: defaultCatalog() },
    ...dashboardGenerator
      .files()
      .filter(({ path }) => path.endsWith('.json'))
      .map(({ path, content }) => ({ path: `${CHART}/files/${basename(path)}`, content })),
  ],
};

function readConfig(path: string): unknown[] {
  const text = readFileSync(resolve(import.meta.dirname, '../../../config', path), 'utf8');
  return parseAllDocuments(text).map((document) => document.toJS());
}

function templateFile(template: Template): GeneratedFile {
  const { name, sources, action, edit = (manifest) => manifest, replace = ['', ''] } = template;
  const manifests = sources.flatMap((source) => readConfig(source) as Manifest[]);
  const yaml = manifests
    .map((manifest) => `---\n${stringify(withDefaults(edit(manifest)), { version: '1.1', lineWidth: 120 })}`)
    .join('');
  const body = yaml
    .replaceAll('{{', '{{ "{{" }}')
    .replace(...replace)
    .replaceAll(/^ {2}labels:\n((?: {4}.*\n)+)/gm, (_, labels: string) => labelsAction(parse(labels)))
    .replaceAll(`namespace: ${WATCHED_NAMESPACE}`, 'namespace: {{ quote . }}')
    .replaceAll(`namespace: ${DEFAULT_NAMESPACE}`, 'namespace: {{ quote $.Release.Namespace }}')
    .replaceAll(`serviceaccount:${DEFAULT_NAMESPACE}:`, 'serviceaccount:{{ $.Release.Namespace }}:');
  const origin = sources.map((source) => `config/${source}`).join(', ');
  const header = `{{- /* Generated from ${origin} by \`make generate\`; do not edit. */}}\n`;
  return {
    path: `${CHART}/templates/generated/${name}.yaml`,
    content: header + (action === undefined ? body : `{{- ${action} }}\n${body}{{- end }}\n`),
  };
}

/** Returns the `labels` line of an object's metadata, which adds `commonLabels` to the object's own labels. */
function labelsAction(labels: Record<string, string>): string {
  const pairs = Object.entries(labels).flatMap((pair) => pair.map((text) => JSON.stringify(text)));
  return `  labels: {{ include "sluice.labels" (list $ (dict ${pairs.join(' ')})) }}\n`;
}

/** Sets the namespace and the label that config/default/kustomization.yaml sets. */
function withDefaults(manifest: Manifest): Manifest {
  const { kind, metadata, subjects } = manifest;
  return {
    ...manifest,
    metadata: {
      ...metadata,
      ...(namespacedKinds.includes(kind) && { namespace: metadata.namespace ?? DEFAULT_NAMESPACE }),
      labels: { ...metadata.labels, 'app.kubernetes.io/part-of': 'sluice' },
    },
    ...(subjects && { subjects: subjects.map((subject) => ({ ...subject, namespace: DEFAULT_NAMESPACE })) }),
  };
}
