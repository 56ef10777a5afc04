import type { SeededBug } from '../seeded-bug.ts';

const serve = 'operator/runtime/serve';
const nodeApp = 'workloads/node-app';
const binary = 'workloads/order-book/api/binary';
const streams = 'workloads/order-book/api/streams';
const stream = 'workloads/sequence-counter/stream';

export const clientsBugs: readonly SeededBug[] = [
  {
    name: 'pipelined requests are all processed concurrently',
    guarantee: 'connection limits',
    file: `${serve}/gate.ts`,
    edits: [['if (this.request?.complete === true) {', 'if (this.request === undefined && bytes.length < 0) {']],
    caughtBy: {
      file: `${serve}/guard.test.ts`,
      test: 'a thousand pipelined requests in one packet are handled one at a time, in order',
    },
  },
  {
    name: 'a slow response continues after the client disconnects',
    guarantee: 'connection limits',
    file: `${nodeApp}/limits.ts`,
    edits: [["else socket.once('close', left);", 'else return;']],
    caughtBy: {
      file: `${nodeApp}/app.test.ts`,
      test: 'slow responses and event streams stop when their clients disconnect',
    },
  },
  {
    name: 'every unauthenticated peer handshake causes an API server request',
    guarantee: 'connection limits',
    file: `${stream}/members.ts`,
    edits: [['last.isInFlight || now - last.since < PIN_MS', 'now < last.since']],
    caughtBy: {
      file: `${stream}/members.test.ts`,
      test: 'concurrent hello messages that name the same pod share one Lease read',
    },
  },
  {
    name: 'handshakes from one address occupy all connection slots of the peer port',
    guarantee: 'connection limits',
    file: `${stream}/unauthenticated-connections.ts`,
    edits: [['waiting.length >= HELLOS_PER_ADDRESS', 'waiting.length < 0']],
    caughtBy: {
      file: `${stream}/stream.test.ts`,
      test: 'a replica and the holder > allow at most four hello messages per address to wait for the API server, and still admit another address',
    },
  },
  {
    name: 'the newest idle connection is evicted instead of the oldest',
    guarantee: 'connection limits',
    file: `${serve}/connection-limiter.ts`,
    edits: [['|| one.since - other.since', '|| other.since - one.since']],
    caughtBy: {
      file: `${serve}/connection-limiter.test.ts`,
      test: 'connections that never sent a request are evicted first, starting with the address that has the most',
    },
  },
  {
    name: 'a burst of requests runs without yielding to the event loop',
    guarantee: 'connection limits',
    file: `${serve}/fair-scheduler.ts`,
    edits: [['return this.monotonic() - this.began < TIME_SLICE_MS;', 'return true;']],
    caughtBy: {
      file: `${serve}/fair-scheduler.test.ts`,
      test: 'a burst of expensive requests yields to the event loop',
    },
  },
  {
    name: 'metrics are rendered separately for each concurrent scrape',
    guarantee: 'connection limits',
    file: `${serve}/scrape.ts`,
    edits: [['if (rendering !== undefined &&', 'if (rendering === undefined &&']],
    caughtBy: {
      file: `${serve}/scrape.test.ts`,
      test: 'a thousand concurrent scrapes share the buffer of one rendering',
    },
  },
  {
    name: 'the binary protocol handshake has no timeout',
    guarantee: 'connection limits',
    file: `${binary}/connection.ts`,
    edits: [['this.incompleteSince = clock.monotonic();\n    socket.setNoDelay', 'socket.setNoDelay']],
    caughtBy: { file: `${binary}/listener.test.ts`, test: 'slow clients > times out a connection that sends nothing' },
  },
  {
    name: 'a WebSocket without subscriptions stays open forever',
    guarantee: 'connection limits',
    file: `${streams}/connections.ts`,
    edits: [['now - place.since >= this.limits.unsubscribedMs', 'now - place.since < 0']],
    caughtBy: {
      file: `${streams}/connections.test.ts`,
      test: 'closes a connection after a minute without subscriptions, counted from its last subscription',
    },
  },
];
