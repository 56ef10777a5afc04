/**
 * The integration tests that need only Node.js. They start real order book and counter processes, but no other server
 * or tool. The `standalone` project runs them on every machine, and the `integration` project leaves them out.
 */
export const STANDALONE_TESTS: readonly string[] = [
  'hack/local/install/install',
  'hack/local/start/start',
  'workloads/order-book/crash',
  'workloads/order-book/directory-lost',
  'libraries/order-book-client/accounts',
  'libraries/order-book-client/client',
  'test-harness/access',
  'test-harness/order-book-verification/bad-input/bad-input',
  'test-harness/order-book-verification/kills/binary-orders',
  'workloads/sequence-counter/repeated-flag',
  'workloads/sequence-counter/standalone/data-folder',
  'workloads/sequence-counter/standalone/manifest',
  'libraries/sequence-counter-client/client',
].map((name) => `${name}.integration.test.ts`);
