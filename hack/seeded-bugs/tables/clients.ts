import type { SeededBug } from '../seeded-bug.ts';

const serve = 'operator/runtime/serve';
const nodeApp = 'workloads/node-app';
const binary = 'workloads/order-book/api/binary';
const streams = 'workloads/order-book/api/streams';
const stream = 'workloads/sequence-counter/stream';

export const clientsBugs: readonly SeededBug[] = [
  {
    name: 'requests in one packet are answered all at once',
    guarantee: 'what a client can cost',
    file: `${serve}/gate.ts`,
    edits: [['if (this.request?.complete === true) {', 'if (this.request === undefined && bytes.length < 0) {']],
    caughtBy: {
      file: `${serve}/guard.test.ts`,
      test: 'of a thousand requests in one packet one is under way, and each is answered in its turn',
    },
  },
  {
    name: 'a body is taken for what follows it',
    guarantee: 'what a client can cost',
    file: `${serve}/gate.ts`,
    edits: [['this.bodyLeft !== undefined && this.bodyLeft > 0', 'this.bodyLeft !== undefined && this.bodyLeft < 0']],
    caughtBy: {
      file: `${serve}/guard.test.ts`,
      test: 'requests with bodies, cut anywhere, wait for each other as well',
    },
  },
  {
    name: 'what all clients leave unread grows without bound',
    guarantee: 'what a client can cost',
    file: `${serve}/guard.ts`,
    edits: [['if (inAll > limits.unsentBytesInAll)', 'if (inAll < 0)']],
    caughtBy: {
      file: `${serve}/guard.test.ts`,
      test: 'what all clients together leave unread has a bound, and the oldest of them go',
    },
  },
  {
    name: 'whoever does not read keeps its connection',
    guarantee: 'what a client can cost',
    file: `${serve}/guard.ts`,
    edits: [['now - guarded.waitingSince >= limits.readerMs', 'now - guarded.waitingSince < 0']],
    caughtBy: {
      file: `${serve}/guard.test.ts`,
      test: 'whoever does not read is closed, and holds one answer at most until then',
    },
  },
  {
    name: 'a slow answer goes on for a client that left',
    guarantee: 'what a client can cost',
    file: `${nodeApp}/limits.ts`,
    edits: [["else socket.once('close', left);", 'else return;']],
    caughtBy: {
      file: `${nodeApp}/app.test.ts`,
      test: 'slow answers and events of clients that left are under way no longer',
    },
  },
  {
    name: 'every hello of a stranger reads the API',
    guarantee: 'what a client can cost',
    file: `${stream}/members.ts`,
    edits: [['last.isUnderWay || now - last.since < PIN_MS', 'now < last.since']],
    caughtBy: {
      file: `${stream}/members.test.ts`,
      test: 'however many hellos name a pod, one read of it is under way',
    },
  },
  {
    name: 'hellos of one address fill all places of the port between replicas',
    guarantee: 'what a client can cost',
    file: `${stream}/strangers.ts`,
    edits: [['waiting.length >= HELLOS_PER_ADDRESS', 'waiting.length < 0']],
    caughtBy: {
      file: `${stream}/stream.test.ts`,
      test: 'a replica and the holder > of one address four hellos wait for the API at most, and another address is let in meanwhile',
    },
  },
  {
    name: 'the newest of those that wait makes place',
    guarantee: 'what a client can cost',
    file: `${serve}/seats.ts`,
    edits: [['|| one.since - other.since', '|| other.since - one.since']],
    caughtBy: {
      file: `${serve}/seats.test.ts`,
      test: 'sockets that never asked for anything make place first, those of whoever has most before others',
    },
  },
  {
    name: 'requests of a crowd all run before the event loop has its turn',
    guarantee: 'what a client can cost',
    file: `${serve}/turns.ts`,
    edits: [['return this.monotonic() - this.began < TURN_MS;', 'return true;']],
    caughtBy: { file: `${serve}/turns.test.ts`, test: 'a crowd of dear requests leaves the event loop its turns' },
  },
  {
    name: 'metrics are rendered for each who asks',
    guarantee: 'what a client can cost',
    file: `${serve}/scrape.ts`,
    edits: [['if (rendering !== undefined &&', 'if (rendering === undefined &&']],
    caughtBy: {
      file: `${serve}/scrape.test.ts`,
      test: 'a thousand scrapes at once get the same bytes of one rendering',
    },
  },
  {
    name: 'a hello has no deadline',
    guarantee: 'what a client can cost',
    file: `${binary}/connection.ts`,
    edits: [['this.incompleteSince = clock.monotonic();\n    socket.setNoDelay', 'socket.setNoDelay']],
    caughtBy: { file: `${binary}/listener.test.ts`, test: 'who does not keep up > a connection that says nothing' },
  },
  {
    name: 'a client that was let in still counts with the strangers',
    guarantee: 'what a client can cost',
    file: `${binary}/listener.ts`,
    edits: [['this.strangers.delete(guest);\n      this.clients.add(guest);', 'this.clients.add(guest);']],
    caughtBy: {
      file: `${binary}/listener.test.ts`,
      test: 'limits > a client that is let in takes no place of those that wait',
    },
  },
  {
    name: 'a WebSocket that follows nothing stays for ever',
    guarantee: 'what a client can cost',
    file: `${streams}/connections.ts`,
    edits: [['now - place.since >= this.limits.unsubscribedMs', 'now - place.since < 0']],
    caughtBy: {
      file: `${streams}/connections.test.ts`,
      test: 'a connection that follows nothing for a minute is ended, one that did until then is not',
    },
  },
  {
    name: 'each new connection waits for a full turn of requests',
    guarantee: 'what a client can cost',
    file: `${serve}/turns.ts`,
    edits: [['this.hasAccepted && this.accepts < ACCEPTS', 'this.hasAccepted && this.accepts < 0']],
    caughtBy: {
      file: `${serve}/guard.test.ts`,
      test: 'connections do not wait for a crowd of dear requests, one for each of them',
    },
  },
  {
    name: 'new connections keep all requests waiting',
    guarantee: 'what a client can cost',
    file: `${serve}/turns.ts`,
    edits: [['this.hasAccepted && this.accepts < ACCEPTS', 'this.hasAccepted']],
    caughtBy: {
      file: `${serve}/turns.test.ts`,
      test: 'connections that come one a turn are accepted many at a time, and requests go on between them',
    },
  },
  {
    name: 'the end of a head that comes in two reads is not seen',
    guarantee: 'what a client can cost',
    file: `${serve}/gate.ts`,
    edits: [['if (seam !== -1)', 'if (seam > 3)']],
    caughtBy: { file: `${serve}/guard.test.ts`, test: 'a head whose end comes in two reads ends there' },
  },
];
