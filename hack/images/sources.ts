/** What each image of this repository is made from. A new program is one entry here and a Dockerfile beside it. */
export type ImageSource = NodeProgram | GoProgram;

export interface NodeProgram {
  readonly kind: 'node';
  /** Entry module; one bundle holds the program and everything it imports. */
  readonly entry: string;
  /** It runs outside of a pod, and brings what reads a kubeconfig. */
  readonly readsKubeconfig?: true;
  /** Modules that run in threads or processes of their own: each becomes a bundle beside the program's, under its own name. */
  readonly threads?: readonly string[];
  /** Go programs that run in a container of their own, and are of one version with this one. */
  readonly beside?: readonly GoBinary[];
  readonly dockerfile: string;
}

export interface GoBinary {
  /** Of its file. */
  readonly name: string;
  /** Folder of the Go module. */
  readonly module: string;
  /** Main package: the root of the module, or one of those that it requires. */
  readonly program: string;
}

export interface GoProgram extends Omit<GoBinary, 'name'> {
  readonly kind: 'go';
  readonly dockerfile: string;
}

function node(folder: string, ...threads: string[]): NodeProgram {
  const paths = threads.map((thread) => `${folder}/${thread}`);
  return { kind: 'node', entry: `${folder}/main.ts`, threads: paths, dockerfile: `${folder}/Dockerfile` };
}

function go(folder: string): GoProgram {
  return { kind: 'go', module: folder, program: '.', dockerfile: `${folder}/Dockerfile` };
}

/** The log that the members of an order book share. */
export const orderBookLog: GoBinary = { name: 'order-book-log', module: 'workloads/order-book-log', program: '.' };

export const imageSources = {
  operator: node('operator'),
  'order-book': {
    ...node(
      'workloads/order-book',
      'log/journal/journal-thread.ts',
      'log/journal/reader-thread.ts',
      'log/snapshot-thread.ts',
      'backup/backup-program.ts',
      'publishing/publisher-thread.ts',
    ),
    beside: [orderBookLog],
  },
  'sequence-counter': node('workloads/sequence-counter'),
  issuer: node('workloads/issuer'),
  'node-app': node('workloads/node-app'),
  'go-app': go('workloads/go-app'),
  drain: go('workloads/drain'),
  // For the tests on a cluster, which may have no registry.
  nats: {
    kind: 'go',
    module: 'hack/go/nats',
    program: 'github.com/nats-io/nats-server/v2',
    dockerfile: 'hack/images/nats/Dockerfile',
  },
} as const satisfies Record<string, ImageSource>;

export type ImageName = keyof typeof imageSources;

export const imageNames = Object.keys(imageSources) as ImageName[];

export function isImageName(name: string): name is ImageName {
  return Object.hasOwn(imageSources, name);
}
