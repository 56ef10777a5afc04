/** The import rule of a folder. Its files may always import each other and the files in its subfolders. */
interface Folder {
  readonly why: string;
  /**
   * Allowed folders and files from the `folders` table, including their subfolders. './x' is a sibling of the folder.
   */
  readonly imports: readonly string[];
}

const folder = (why: string, ...imports: string[]): Folder => ({ why, imports });

const contract = 'operator/contract';
const runtime = 'operator/runtime';
const api = 'operator/api';
const drain = 'operator/drain';
const kit = 'libraries/kit';
const product = ['operator', 'libraries', 'workloads', 'cli'];
const kind = folder(
  'A controller does not depend on the controller of another kind.',
  contract,
  runtime,
  api,
  drain,
  './sanitize-text.ts',
  './children',
  './framework',
);
/** The imports that are allowed for the order book's folders that are layered above its replicated log. */
const book = [
  contract,
  runtime,
  kit,
  'workloads/order-book/rejections.ts',
  'workloads/order-book/errors.ts',
  'workloads/order-book/metrics.ts',
  'workloads/order-book/matching',
  'workloads/order-book/exchange',
  'workloads/order-book/log',
];

/**
 * The import rules of all folders, lowest layer first. A folder may import only the entries that it names, and they
 * must precede it. The longest entry that contains a file applies to that file. Tests may import more; see `testTools`.
 */
export const folders: Readonly<Record<string, Folder>> = {
  [contract]: folder(
    'The contract between the operator and the workloads contains names, types and annotation codecs, and performs no I/O.',
  ),
  'operator/runtime/clock.ts': folder(
    'The clock and the random source are injected everywhere, so they have no dependencies.',
  ),
  'operator/runtime/telemetry': folder('Logging and metrics do not depend on the code that they instrument.'),
  'operator/runtime/kube': folder(
    'The Kubernetes client sends requests to the API server and does not depend on caches.',
    './clock.ts',
    './telemetry',
  ),
  'operator/runtime/queue': folder(
    'The workqueue handles opaque keys and does not depend on Kubernetes.',
    './clock.ts',
    './telemetry',
  ),
  'operator/runtime/serve': folder(
    'The HTTP server is shared by all programs and does not depend on Kubernetes.',
    './clock.ts',
    './telemetry',
  ),
  'operator/runtime/watch': folder(
    'Watches deliver change events and do not depend on the cache that stores them.',
    './clock.ts',
    './telemetry',
    './kube',
  ),
  'operator/runtime/cache': folder(
    'The informer cache does not depend on the controllers that read it.',
    './clock.ts',
    './telemetry',
    './kube',
    './watch',
  ),
  'operator/runtime/election': folder(
    'Leader election does not depend on the work that the leader does.',
    './clock.ts',
    './telemetry',
    './kube',
  ),
  'operator/runtime/events': folder(
    'The event recorder does not depend on the controllers that use it.',
    './clock.ts',
    './telemetry',
    './kube',
  ),
  'operator/runtime/controller': folder(
    'The controller package composes the other runtime packages, which must not import it.',
    './clock.ts',
    './telemetry',
    './kube',
    './queue',
    './serve',
    './watch',
    './cache',
    './election',
    './events',
  ),
  'operator/runtime': folder(
    'The runtime is a general-purpose operator library and does not depend on any Sluice kind.',
  ),
  'operator/api': folder(
    'The API schemas are the source of the types, CRDs and reference pages, and contain no controller logic.',
    contract,
    runtime,
  ),
  [drain]: folder(
    'Adds the drain agent to pods and reads its reports, for both the operator and the CLI.',
    contract,
    runtime,
    api,
  ),
  'operator/controllers/sanitize-text.ts': folder(
    'Sanitizes untrusted text for status fields and events, and has no dependencies.',
  ),
  'operator/controllers/children': folder(
    'Builds and reads the child objects that several kinds have.',
    contract,
    runtime,
    api,
    './sanitize-text.ts',
  ),
  'operator/controllers/framework': folder(
    'The reconcile loop that all kinds share.',
    contract,
    runtime,
    api,
    './sanitize-text.ts',
    './children',
  ),
  'operator/controllers/app-deployment': kind,
  'operator/controllers/sequence-counter': kind,
  'operator/controllers/order-book': kind,
  'operator/controllers/injected-drain': kind,
  'operator/controllers/backup': kind,
  'operator/controllers/fleet-upgrade': kind,
  operator: folder(
    'The entry point parses flags and composes the controllers. It calls workloads through their APIs and does not import them.',
    contract,
    runtime,
    api,
  ),

  'libraries/kit/yaml': folder(
    'The YAML syntax that the workloads and the CLI accept does not depend on any file format.',
  ),
  'libraries/kit/config/check-schema.ts': folder(
    'The workloads and the CLI validate with the same schemas.',
    contract,
    runtime,
  ),
  'libraries/kit/terminal-text.ts': folder('Formats text for a terminal, and has no dependencies.'),
  'libraries/kit': folder('Code shared by the workloads, which must run without the operator.', contract, runtime),
  'workloads/issuer': folder('The demo token issuer is a standalone workload.', runtime, kit),
  'workloads/node-app': folder('The sample app represents user applications, so it imports no Sluice code.'),
  'workloads/sequence-counter/errors.ts': folder(
    'Error codes that every layer of the counter can return.',
    runtime,
    kit,
  ),
  'workloads/sequence-counter/core': folder('The number allocator performs no I/O.', contract, runtime, kit),
  'workloads/sequence-counter/ledger': folder(
    'The ledger stores persist the high-water mark and do not depend on the protocols.',
    contract,
    runtime,
    kit,
    './errors.ts',
    './core',
  ),
  'workloads/sequence-counter/gapless': folder(
    'The record of gapless numbers and series does not depend on the protocols.',
    contract,
    runtime,
    kit,
    './errors.ts',
    './core',
    './ledger',
  ),
  'workloads/sequence-counter/gateway': folder(
    'The HTTP API does not depend on a specific ledger store.',
    contract,
    runtime,
    kit,
    './errors.ts',
    './core',
    './gapless',
  ),
  'workloads/sequence-counter/stream': folder(
    'The streaming protocols for WebSocket clients and between replicas.',
    contract,
    runtime,
    kit,
    './errors.ts',
    './core',
    './ledger',
    './gateway',
  ),
  'workloads/sequence-counter': folder(
    'The entry point of the counter parses flags and composes its layers. Its files use the schema of the API.',
    contract,
    runtime,
    api,
    kit,
  ),
  'workloads/order-book/matching': folder(
    'The matching engine for one symbol does not depend on a clock, storage or a protocol.',
  ),
  'workloads/order-book/rejections.ts': folder(
    'Defines each rejection once, with its codes and messages for all protocols.',
    contract,
    './matching',
  ),
  'workloads/order-book/errors.ts': folder(
    'Error codes that every layer of the order book can return.',
    contract,
    runtime,
    kit,
    './rejections.ts',
  ),
  'workloads/order-book/later-version.ts': folder(
    'The error that every layer reports for data written by a later version.',
    kit,
    './errors.ts',
  ),
  'workloads/order-book/metrics.ts': folder('Metrics that all layers of the order book share.', runtime, kit),
  'workloads/order-book/exchange': folder(
    'The state of all symbols and accounts is a deterministic function of the commands, so this layer performs no I/O.',
    contract,
    './later-version.ts',
    './matching',
    './rejections.ts',
  ),
  'workloads/order-book/log': folder(
    'The log orders and persists commands, and does not depend on the protocols that submit them.',
    runtime,
    kit,
    './rejections.ts',
    './errors.ts',
    './later-version.ts',
    './matching',
    './exchange',
  ),
  'workloads/order-book/api/rest/views.ts': folder('The JSON representations of orders and trades.', ...book),
  'workloads/order-book/api/commands.ts': folder('The contract of a command handler names no protocol.', kit),
  'workloads/order-book/members': folder(
    'Membership and peer communication of a replicated order book do not depend on the client protocols.',
    contract,
    runtime,
    kit,
    './api/commands.ts',
    './errors.ts',
    './log',
  ),
  'workloads/order-book/admission': folder(
    'Admission checks are shared by all protocols and do not depend on any of them.',
    ...book,
    './api/rest/views.ts',
  ),
  'workloads/order-book/publishing/handover-record.ts': folder(
    'The record that a promotion writes and the publishers read depends on neither of them.',
    'workloads/order-book/later-version.ts',
    'workloads/order-book/exchange',
  ),
  'workloads/order-book/publishing': folder(
    'Publishes trades and account events to a broker asynchronously, and does not depend on the client protocols.',
    ...book,
    './api/rest/views.ts',
    './later-version.ts',
  ),
  'workloads/order-book/api': folder(
    'The client protocols are the top layer of the order book.',
    ...book,
    './later-version.ts',
    './admission',
    './publishing',
  ),
  'workloads/order-book/page/browser': folder('The web page runs in a browser, and uses only the public HTTP API.'),
  'workloads/order-book/page': folder(
    'Serves the static files of the web page, and has no access to the order book.',
    kit,
  ),
  'workloads/order-book/members/renewal.ts': folder('The backup pod and the members share the protocol of a renewal.'),
  'workloads/order-book/backup': folder(
    'Backup and restore run in a separate pod and do not depend on the client protocols.',
    contract,
    runtime,
    kit,
    './errors.ts',
    './later-version.ts',
    './matching',
    './exchange',
    './log',
    './members/renewal.ts',
    './publishing/handover-record.ts',
  ),
  'workloads/order-book/history': folder(
    'The exports of the package, which are all that the trade history may use.',
    ...book,
    './later-version.ts',
    './publishing',
    './api',
    './backup',
  ),
  'workloads/order-book': folder(
    'The entry point of the order book parses flags and composes its layers. Its files use the schema of the API.',
    contract,
    runtime,
    api,
    kit,
  ),
  'workloads/trade-history': folder(
    "The history uses the exports of the order book, and shares the counter's PostgreSQL client.",
    contract,
    runtime,
    kit,
    'workloads/order-book/history',
    'workloads/sequence-counter/ledger',
  ),

  'cli/screen': folder('The progress display does not depend on the tasks that it shows.', runtime),
  cli: folder(
    'The CLI uses only the Kubernetes API and does not import controllers.',
    contract,
    runtime,
    api,
    drain,
    'libraries/kit/yaml',
    'libraries/kit/config/check-schema.ts',
    'libraries/kit/terminal-text.ts',
  ),
  'libraries/http-client': folder('Code shared by the client libraries does not depend on a specific service.'),
  'libraries/order-book-client': folder(
    'The order book client depends only on the HTTP API, not on server code.',
    'libraries/http-client',
  ),
  'libraries/sequence-counter-client': folder(
    'The counter client depends only on the API, not on server code.',
    'libraries/http-client',
  ),
  'test-harness/order-book-verification': folder(
    'Verification and load tools for the order book, which are not part of any image.',
    runtime,
    kit,
    'workloads/order-book',
    'libraries/order-book-client',
  ),

  config: folder('The sources of the alerts and dashboards name the metrics of the product.', ...product),
  hack: folder('Build tools may import the product, which must not import them.', ...product),
  'test-harness': folder('Test tools may import the product, which must not import them.', ...product),
  'test-e2e': folder(
    'End-to-end tests observe the cluster from outside and do not import controllers.',
    contract,
    runtime,
    api,
    drain,
    'libraries',
    'workloads',
    'config',
    'hack',
    'test-harness',
    'cli',
  ),
  bench: folder(
    'Benchmarks may import the product, the tools and the cluster fixtures.',
    ...product,
    'hack',
    'test-harness',
    'test-e2e',
  ),
};

/** These folders are one layer, and may import each other. */
export const toolFolders: readonly string[] = ['config', 'hack', 'test-harness'];

/** Paths that any test may import, in addition to its own package and the imports allowed for that package's code. */
export const testTools: readonly string[] = ['test-harness', 'hack/build/images', 'hack/local/cluster', 'cli/screen'];

/** Additional imports that are allowed only for the tests of a package or folder. */
export const testsMayAlso: Readonly<Record<string, readonly string[]>> = {
  // These tests may import the order book, because the operator writes the flags and limits that it reads.
  'operator/controllers/order-book': [kit, 'workloads/order-book'],
  // The lifecycle simulation runs the controller together with the real replicas.
  'operator/controllers/sequence-counter': [kit, 'workloads/sequence-counter'],
  // These tests run a real order book.
  'workloads/trade-history': [api, 'workloads/order-book'],
  // The client is tested against a real order book.
  'libraries/order-book-client': ['workloads/order-book'],
  // The commands are tested together with the controllers and workloads that handle them.
  cli: ['operator/controllers', kit, 'workloads/order-book', 'hack/local/checkout', 'hack/build/chart'],
};
