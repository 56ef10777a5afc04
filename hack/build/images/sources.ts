/**
 * The sources of an image in this repository. To add a program, add an entry to `imageSources` and a Dockerfile next to
 * its code.
 */
export type ImageSource = NodeProgram | GoProgram;

export interface NodeProgram {
  readonly kind: 'node';
  /** Entry module; one bundle holds the program and everything it imports. */
  readonly entry: string;
  /** Set if the program runs outside a pod, so that its bundle must include the kubeconfig reader. */
  readonly readsKubeconfig?: boolean;
  /** Modules that run in their own thread or process. Each becomes a separate bundle, named after the module. */
  readonly threads?: readonly string[];
  /** Modules that are imported dynamically. Each becomes a separate bundle, which Node.js parses only when it is used. */
  readonly onDemand?: readonly string[];
  /** Go binaries that ship in the same image, and so have the same version, but run in their own container. */
  readonly beside?: readonly GoBinary[];
  readonly dockerfile: string;
}

export interface GoBinary {
  /** File name of the binary. */
  readonly name: string;
  /** Folder of the Go module. */
  readonly module: string;
  /** The main package, which is the root of the module or of one of its dependencies. */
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

/** The Raft sidecar, which replicates commands between the members of an order book. */
export const orderBookLog: GoBinary = { name: 'order-book-log', module: 'workloads/order-book-log', program: '.' };

/** The backup targets that contain the SDKs of Azure and Google Cloud. */
const cloudStores = ['azure', 'gcs'].map((name) => `workloads/order-book/backup/cloud/${name}-store.ts`);
const OTEL_SDK = 'libraries/kit/tracing/otel-sdk.ts';
const KAFKA_LIBRARY = 'workloads/order-book/publishing/kafka/kafka-library.ts';

export const imageSources = {
  operator: node('operator'),
  'order-book': {
    ...node(
      'workloads/order-book',
      'log/journal/journal-thread.ts',
      'log/journal/reader-thread.ts',
      'backup/backup-program.ts',
      'backup/standalone/journal-backup-thread.ts',
      'publishing/publisher-thread.ts',
    ),
    onDemand: [...cloudStores, KAFKA_LIBRARY, OTEL_SDK],
    beside: [orderBookLog],
  },
  'sequence-counter': { ...node('workloads/sequence-counter'), onDemand: [OTEL_SDK] },
  'trade-history': { ...node('workloads/trade-history'), onDemand: [...cloudStores, KAFKA_LIBRARY] },
  issuer: node('workloads/issuer'),
  'node-app': node('workloads/node-app'),
  'go-app': go('workloads/go-app'),
  drain: go('workloads/drain'),
  // The Node.js sample app with a gRPC port and a graceful shutdown, for cluster tests.
  'graceful-app': { ...node('workloads/node-app'), entry: 'workloads/node-app/testing/graceful-app/main.ts' },
  // The NATS server for cluster tests. It is built from source, because an image registry may not be reachable.
  nats: {
    kind: 'go',
    module: 'hack/go/nats',
    program: 'github.com/nats-io/nats-server/v2',
    dockerfile: 'hack/build/images/nats/Dockerfile',
  },
} as const satisfies Record<string, ImageSource>;

export type ImageName = keyof typeof imageSources;

export const imageNames = Object.keys(imageSources) as ImageName[];

export function isImageName(name: string): name is ImageName {
  return Object.hasOwn(imageSources, name);
}
