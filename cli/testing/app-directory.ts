import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Creates a directory with the given files, which is deleted after the test. Its name needs quoting in a shell. */
export async function directoryWith(files: Readonly<Record<string, string | Buffer>>): Promise<string> {
  const directory = await realpath(await mkdtemp(join(tmpdir(), 'my app-')));
  onTestFinished(() => rm(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(directory, name)), { recursive: true });
    await writeFile(join(directory, name), text, { mode: String(text).startsWith('#!') ? 0o755 : 0o644 });
  }
  return directory;
}

export function appYaml(name: string, version = '1.0.0'): string {
  return `apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata: { name: ${name} }
spec:
  version: ${version}
  image: ${name}
  ports: [{ name: http, containerPort: 8080 }]
`;
}

/** The manifests of a project that does not know Sluice, by path. */
export const ordinaryProject: Readonly<Record<string, string>> = {
  'k8s/deployment.yaml': `apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      containers:
        - { name: shop, image: "shop:1.0.0", ports: [{ containerPort: 8080 }], envFrom: [{ configMapRef: { name: settings } }] }
`,
  'k8s/service.yaml': `apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { selector: { app: shop }, ports: [{ port: 80, targetPort: 8080 }] }
`,
  'k8s/settings.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: settings }\ndata: { COLOR: red }\n',
};
