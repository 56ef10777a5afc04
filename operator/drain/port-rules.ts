/**
 * The rules by which the drain mode `Auto` treats a port. The first rule that applies decides. Each rule exists in
 * TypeScript, and in CEL if a pod alone shows its evidence. docs/development/decisions/0027-auto-drain-mode.md has the reasons.
 */
import type { drainAgent } from '@sluice/contract';
import { type PortFacts, probeFields, SCRAPE_PORT_ANNOTATION, type Surroundings } from './port-facts.ts';

export type PortMode = (typeof drainAgent.portModes)[number];

export interface PortRule {
  readonly mode: PortMode;
  /** Returns the reason if the rule applies. */
  readonly reason: (port: PortFacts, surroundings: Surroundings) => string | false | undefined;
  /** Whether such a port may keep its pod until the drain deadline. */
  readonly isDoubtful?: true;
  /** The same test for `port`, `container` and the variables of admission-policy.ts. */
  readonly cel?: string;
}

/** Returns a pattern, valid in JavaScript and RE2, that finds one of the words in a name such as `tcp-redis2`. */
const words = (list: string): string => `(^|[-/.])${anyOf(list)}($|-)`;
const anyOf = (list: string): string => `(${list.trim().split(/\s+/).join('|')})[0-9]*`;

const SCRAPE_WORDS = 'metrics? prom prometheus exporter telemetry monitoring stats';
const PROBE_WORDS = 'health healthz healthcheck probes? ready readyz livez liveness readiness';
const PEER_WORDS = `peers? gossip raft cluster memberlist serf serflan serfwan replication transport interbroker intra
  internode epmd dist mesh election follower quorum jgroups sentinel`;
const CLIENTLESS_WORDS = `${SCRAPE_WORDS} ${PROBE_WORDS} ${PEER_WORDS}`;
const CLIENTLESS_HINT = words(CLIENTLESS_WORDS);
const PEER = words(PEER_WORDS);
const EXPORTER = words('exporter metrics kube-rbac-proxy');
/** The API server keeps an HTTP/2 connection to a webhook. gRPC-Web works over HTTP/1.1. */
const MULTIPLEXED = words('grpcs? h2c? http2 webhooks?');
const GRPC_WEB = 'grpc-web';
const STORE_WORDS = `postgres postgresql pgsql mysql mariadb redis valkey mongo mongodb memcached? cql cassandra
  kafka amqps? nats etcd zookeeper mssql`;
const STORE = words(STORE_WORDS);
const STORE_NUMBERS = [1433, 2181, 2379, 3306, 4222, 5432, 5672, 6379, 9042, 9092, 11211, 27017];
const APPLICATION_WORDS = 'web websecure wss? websockets? sse stream api ui';
const APPLICATION = words(APPLICATION_WORDS);
const HTTP = words(`https? ${APPLICATION_WORDS} admin management debug pprof`);
/** Words that do not say who uses a port, as in `http-metrics` or `redis-sentinel`. */
const NEUTRAL_WORDS = `https? tcp tls port check bus jmx envoy ${STORE_WORDS}`;
const NOT_A_CLIENT = anyOf(`${CLIENTLESS_WORDS} ${NEUTRAL_WORDS}`);
/** A whole name that names scrapers, probes or peers, and nothing else. */
const CLIENTLESS = `^(${NOT_A_CLIENT}-)*${anyOf(CLIENTLESS_WORDS)}(-${NOT_A_CLIENT})*$`;

const find = (pattern: string, names: readonly string[]): string | undefined =>
  names.find((name) => new RegExp(pattern).test(name));
/** All of a port's names must agree, because a metrics Service may target the clients' port. */
const isNamedClientless = (names: readonly string[]): boolean =>
  names.length > 0 && names.every((name) => new RegExp(CLIENTLESS).test(name));

const NAME = "port.?name.orValue('')";
const named = (pattern: string): string => `${NAME}.matches('${pattern}')`;

/** A name alone never turns draining off for the whole pod, because some port must serve its clients. */
function ignoredByName(list: string, users: string): PortRule {
  const pattern = words(list);
  return {
    mode: 'Ignore',
    reason: ({ names, namesInPod }) =>
      isNamedClientless(names) &&
      !namesInPod.every(isNamedClientless) &&
      find(pattern, names) &&
      `the name ${names[0]} marks a port for ${users}`,
    cel: `variables.hasOtherPort && ${named(CLIENTLESS)} && ${named(pattern)}`,
  };
}

const multiplexedName = ({ names }: PortFacts): string | undefined =>
  find(
    MULTIPLEXED,
    names.filter((name) => !name.includes(GRPC_WEB)),
  );
const hasClientName = (port: PortFacts): boolean => [HTTP, MULTIPLEXED, STORE].some((one) => find(one, port.names));

function isStore({ names, number }: PortFacts): boolean {
  return find(STORE, names) !== undefined || (STORE_NUMBERS.includes(number) && find(HTTP, names) === undefined);
}
const IS_STORE = `(${named(STORE)} || (port.containerPort in ${JSON.stringify(STORE_NUMBERS)} && !${named(HTTP)}))`;

/** The rules for ports without clients. They also apply to the ports of native sidecars when the user sets a mode. */
export const clientlessRules: readonly PortRule[] = [
  ignoredByName(SCRAPE_WORDS, 'scrapers'),
  ignoredByName(PROBE_WORDS, 'probes'),
  ignoredByName(PEER_WORDS, 'peers'),
  {
    mode: 'Ignore',
    reason: ({ container, isMain, isScraped }) =>
      (isScraped || !isMain) && find(EXPORTER, [container]) && `container ${container} serves scrapers`,
    cel: `container.name.matches('${EXPORTER}') && (port.containerPort != variables.mainPort || string(port.containerPort) == variables.scrapedPort)`,
  },
  {
    mode: 'Ignore',
    reason: (port) =>
      port.isScraped && !port.isMain && !hasClientName(port) && 'it is scraped, and is not the main port',
    cel: `string(port.containerPort) == variables.scrapedPort && port.containerPort != variables.mainPort && !${named([HTTP, MULTIPLEXED, STORE].join('|'))}`,
  },
];

/** A port to which no rule applies is protected as in the mode `Connection`. */
export const clientRules: readonly PortRule[] = [
  { mode: 'Immediate', reason: (_, { outage }) => outage && `${outage}, so waiting would prolong the outage` },
  {
    mode: 'Immediate',
    reason: (port, { isStateful }) =>
      isStateful &&
      isStore(port) &&
      "a data store's clients and replicas stay connected, and its replacement waits for it",
    cel: `variables.isStateful && ${IS_STORE}`,
  },
  { mode: 'Request', reason: (port) => isStore(port) && "a data store's clients stay connected", cel: IS_STORE },
  {
    mode: 'Request',
    reason: (port) =>
      (multiplexedName(port) !== undefined || port.probe === 'grpc') &&
      'a gRPC or HTTP/2 client stays until the server sends GOAWAY, which it should do on SIGTERM',
    cel: `(${named(MULTIPLEXED)} && !${NAME}.contains('${GRPC_WEB}')) || ${probeFields
      .map((field) => `container.?${field}.?grpc.?port.orValue(0) == port.containerPort`)
      .join(' || ')}`,
  },
  {
    mode: 'Request',
    reason: ({ names }) =>
      names.length > 0 &&
      names.every((name) => find(CLIENTLESS_HINT, [name])) &&
      !find(APPLICATION, names) &&
      `the name ${names[0]} suggests scrapers or peers, which stay connected`,
    cel: `${named(CLIENTLESS_HINT)} && !${named(APPLICATION)}`,
  },
  {
    mode: 'Connection',
    reason: ({ isScraped }) => isScraped && "it is scraped too, and a scraper's connection looks like an idle stream",
    isDoubtful: true,
  },
  {
    mode: 'Connection',
    reason: ({ names, number }) =>
      (find(HTTP, names) !== undefined || (names.length === 0 && [80, 443, 8080, 8443].includes(number))) &&
      'it serves HTTP, which may carry streams',
  },
  {
    mode: 'Ignore',
    reason: ({ isHeadlessOnly }) => isHeadlessOnly && 'only a headless Service publishes it, for peers',
  },
  { mode: 'Connection', reason: ({ probe }) => probe === 'httpGet' && 'it serves HTTP, which may carry streams' },
];

/** The variables that the CEL of the rules refers to. */
export const portRuleVariables: Readonly<Record<string, string>> = {
  hasOtherPort: `(object.spec.containers + variables.initContainers.filter(container, has(container.restartPolicy))).exists(container,
    container.?ports.orValue([]).exists(port, port.protocol == 'TCP' && !${named(CLIENTLESS)}))`,
  mainPort: 'object.spec.containers[0].?ports.orValue([])[?0].?containerPort.orValue(0)',
  scrapedPort: `object.metadata.annotations[?'${SCRAPE_PORT_ANNOTATION}'].orValue('')`,
  isStateful: "object.metadata.?labels[?'statefulset.kubernetes.io/pod-name'].hasValue()",
};

/** A hook with one of these words hands the pod's role to another pod, which clients and peers then follow. */
export const HANDOVER_HOOK = 'fail.?over|switch.?over|step.?down|decommission|deregister';

/** Whether a port shows that its pod is a member of a replicated store, whose hook is assumed to hand over too. */
export const memberPort = {
  test: (port: PortFacts): boolean => isStore(port) || find(PEER, port.names) !== undefined,
  cel: `${IS_STORE} || ${named(PEER)}`,
};
