import { readFile } from 'node:fs/promises';
import type { KubeClient } from '@sluice/runtime';
import { parseAllDocuments } from 'yaml';
import { recreate } from './as-account.ts';

export interface Document {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: object;
}

const paths: Readonly<Record<string, string>> = {
  Namespace: '/api/v1/namespaces',
  ValidatingAdmissionPolicy: '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies',
  ValidatingAdmissionPolicyBinding: '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings',
  ClusterRole: '/apis/rbac.authorization.k8s.io/v1/clusterroles',
};

function pathOf({ kind }: Document): string {
  const path = paths[kind];
  if (path === undefined) throw new Error(`no path for ${kind}`);
  return path;
}

/** Parses the YAML documents of a file under `config`. */
export async function documentsOf(file: string): Promise<Document[]> {
  const text = await readFile(new URL(`../../../../config/${file}`, import.meta.url), 'utf8');
  return parseAllDocuments(text).map((document) => document.toJS() as Document);
}

export async function installDocument(admin: KubeClient, document: Document): Promise<void> {
  await recreate(admin, pathOf(document), document);
}

/**
 * Installs a file under `config` unchanged. Skips ClusterRoleBindings, because kustomize has to fill in their
 * namespace.
 */
export async function install(admin: KubeClient, file: string): Promise<void> {
  for (const document of await documentsOf(file)) {
    if (document.kind !== 'ClusterRoleBinding') await installDocument(admin, document);
  }
}

/** Installs the Roles and RoleBindings of a file under `config` in `namespace`. */
export async function installInNamespace(admin: KubeClient, file: string, namespace: string): Promise<void> {
  for (const document of await documentsOf(file)) {
    const { subjects } = document as { readonly subjects?: readonly object[] };
    const path = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/${document.kind.toLowerCase()}s`;
    await recreate(admin, path, { ...document, subjects: subjects?.map((subject) => ({ ...subject, namespace })) });
  }
}

/**
 * Installs the admission policies of a file under `config`, with `label` appended to their names. They apply only to
 * namespaces labeled `policy=<label>`, because other suites share this control plane and simulate replicas with
 * administrator credentials.
 */
export async function installPolicies(admin: KubeClient, file: string, label: string): Promise<void> {
  for (const document of await documentsOf(file)) {
    const name = `${document.metadata.name}-${label}`;
    const isBinding = document.kind === 'ValidatingAdmissionPolicyBinding';
    const spec = !isBinding
      ? document.spec
      : {
          ...document.spec,
          policyName: name,
          matchResources: { namespaceSelector: { matchLabels: { policy: label } } },
        };
    await installDocument(admin, { ...document, metadata: { ...document.metadata, name }, spec });
  }
}
