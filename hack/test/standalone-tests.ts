/**
 * The integration tests that need only Node.js. They start real order book and counter processes, but no other server
 * or tool. The `standalone` project runs them on every machine, and the `integration` project leaves them out.
 */
export const STANDALONE_TESTS: readonly string[] = [
  'hack/local/install/install',
  'hack/local/start/start',
  'workloads/order-book/crash',
  'workloads/order-book/directory-lost',
  'workloads/order-book-client/accounts',
  'workloads/order-book-client/client',
  'workloads/order-book-verification/bad-input/bad-input',
  'workloads/order-book-verification/kills/binary-orders',
  'workloads/sequence-counter/repeated-flag',
  'workloads/sequence-counter/standalone/data-folder',
  'workloads/sequence-counter/standalone/manifest',
  'workloads/sequence-counter-client/client',
].map((name) => `${name}.integration.test.ts`);
