import { resolve } from 'node:path';
import { ConfigMap, eventually, type KubeClient, type KubeObject, Pod } from '@sluice/runtime';
import { bundle } from '../images/bundle.ts';
import type { Kubectl } from './kubectl.ts';

/** A client of something on the kind cluster, beside what it is a client of. */
export interface ClientPodOptions {
  readonly namespace: string;
  readonly name: string;
  /** Any with Node 24. */
  readonly image: string;
  /** Path of the program in the repository. It gets one file with all that it imports. */
  readonly program: string;
  readonly env: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
}

/** The program prints one JSON object a line, and comes to its end when the file that `END` names is there. */
export interface ClientPod<Line> {
  /** The latest lines, oldest first. Rejects when the program has ended with an error. */
  lines(): Promise<Line[]>;
  end(): Promise<void>;
}

const root = resolve(import.meta.dirname, '../..');
const PROGRAM = 'program.mjs';
const END = '/tmp/end';
const START_MS = 120_000;
const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';

/** Resolves when the program has said something. */
export async function startClientPod<Line>(
  client: KubeClient,
  kubectl: Kubectl,
  options: ClientPodOptions,
): Promise<ClientPod<Line>> {
  const { namespace, name, program } = options;
  const code: KubeObject & { data: Record<string, string> } = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace },
    data: { [PROGRAM]: (await bundle({ root, entry: program })).code },
  };
  await client.apply(ConfigMap, code, { fieldManager: name });
  await client.apply(Pod, podOf(options), { fieldManager: name });
  const inPod = (...args: string[]): Promise<string> => kubectl('-n', namespace, ...args);
  const lines = async (): Promise<Line[]> => {
    const text = await inPod('logs', name, '--tail=400');
    const { status } = (await client.get(Pod, { namespace, name })) ?? {};
    if (status?.phase === 'Failed') throw new Error(`${name} failed:\n${text.slice(-2_000)}`);
    const said = text.split('\n').filter((line) => line.startsWith('{'));
    return said.map((line) => JSON.parse(line) as Line);
  };
  // A pod that is being started has no log yet, and asking for it is an error.
  await eventually(`${name} speaks`, { limitMs: START_MS }, async () => (await lines()).length > 0);
  return {
    lines,
    end: async () => {
      const write = `require('node:fs').writeFileSync('${END}', '')`;
      await inPod('exec', name, '--', 'node', '-e', write);
    },
  };
}

function podOf({ namespace, name, image, env, labels = {} }: ClientPodOptions): KubeObject & Pick<Pod, 'spec'> {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { ...labels } },
    spec: {
      restartPolicy: 'Never',
      // Where nothing of ours runs: what becomes of other nodes must not become of the client.
      nodeSelector: { [CONTROL_PLANE]: '' },
      tolerations: [{ key: CONTROL_PLANE, effect: 'NoSchedule' }],
      terminationGracePeriodSeconds: 1,
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
      volumes: [{ name: 'code', configMap: { name } }],
      containers: [
        {
          name,
          image,
          command: ['node', `/code/${PROGRAM}`],
          // Else it stands still whenever the API server on this node is busy, and takes that for silence.
          resources: { requests: { cpu: '500m' } },
          env: Object.entries({ ...env, END }).map(([key, value]) => ({ name: key, value })),
          volumeMounts: [{ name: 'code', mountPath: '/code' }],
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        },
      ],
    },
  };
}
