import type { SeededBug } from '../seeded-bug.ts';

const children = 'operator/controllers/children';
const orderBook = 'operator/controllers/order-book';
const testing = 'operator/controllers/testing';
const kit = 'workloads/kit';
const publishing = 'workloads/order-book/publishing';

export const accessBugs: readonly SeededBug[] = [
  {
    name: 'a counter for some callers is for all',
    guarantee: 'access and secrets',
    file: 'workloads/sequence-counter/gateway/routes.ts',
    edits: [["counter.subjects?.has(caller?.subject ?? '') !== false", 'counter.subjects?.size !== 0']],
    caughtBy: {
      file: 'workloads/sequence-counter/gateway/routes.test.ts',
      test: 'a counter with subjects is for them alone',
    },
  },
  {
    name: 'an upgrade cuts off the clients of what was open',
    guarantee: 'access and secrets',
    file: `${children}/network-policy.ts`,
    edits: [
      ["return isOurs && !known ? 'Undecided' : 'Managed';", "return isOurs && known ? 'Undecided' : 'Managed';"],
    ],
    caughtBy: {
      file: `${children}/network-policy.test.ts`,
      test: 'who is kept away > a resource of a version that made no policies',
    },
  },
  {
    name: 'any pod of the cluster reaches the client ports',
    guarantee: 'access and secrets',
    file: `${children}/network-policy.ts`,
    edits: [['from: [ownClients, ...clients]', 'from: [ownClients, ...clients, { namespaceSelector: {} }]']],
    caughtBy: {
      file: `${children}/network-policy.test.ts`,
      test: 'clients reach client ports, scrapers metrics, the pods their peers, and nobody else anything',
    },
  },
  {
    name: 'a NetworkPolicy of somebody else is deleted',
    guarantee: 'access and secrets',
    file: `${children}/network-policy.ts`,
    edits: [['return observed !== undefined && isOwn(primary, observed)', 'return observed !== undefined']],
    caughtBy: {
      file: `${children}/network-policy.test.ts`,
      test: 'a policy that is not wanted any more > goes when it is ours, and only then',
    },
  },
  {
    name: 'a resource is open although nobody said so',
    guarantee: 'access and secrets',
    file: `${children}/acceptance.ts`,
    edits: [
      ['if (saysWhoMayCall(auth) || open) return undefined;', 'if (saysWhoMayCall(auth) || !open) return undefined;'],
    ],
    caughtBy: {
      file: `${testing}/version-before.test.ts`,
      test: 'a resource that does not say who may call > counter-open is not started',
    },
  },
  {
    name: 'a spec that no longer says who may call opens what required tokens',
    guarantee: 'access and secrets',
    file: `${children}/acceptance.ts`,
    edits: [['return isOurs && closed !== true;', 'return isOurs;']],
    caughtBy: {
      file: `${testing}/version-before.test.ts`,
      test: 'a resource that does not say who may call > what required tokens once is not opened by a spec that no longer says so',
    },
  },
  {
    name: 'an upgrade of the operator restarts what nobody has decided on',
    guarantee: 'access and secrets',
    file: `${children}/stateful.ts`,
    edits: [['isHeld && remainder && !decided ? running : image', 'isHeld && remainder && decided ? running : image']],
    caughtBy: {
      file: `${testing}/version-before.test.ts`,
      test: 'a resource that the operator of the version before made > book-open keeps its image under another catalogue, and goes on',
    },
  },
  {
    name: 'the pod template of the version before is rendered anew',
    guarantee: 'access and secrets',
    file: `${orderBook}/settings.ts`,
    edits: [['...(auth?.jwt !== undefined && { auth: { jwt: auth.jwt } }),', '...(auth !== undefined && { auth }),']],
    caughtBy: {
      file: `${testing}/version-before.test.ts`,
      test: 'a resource that the operator of the version before made > book-open said to be open as it is restarts nothing',
    },
  },
  {
    name: 'scopes in a list are not read',
    guarantee: 'access and secrets',
    file: `${kit}/auth.ts`,
    edits: [['[scope, scp].flat().filter(', '[scope, scp].filter(']],
    caughtBy: {
      file: `${kit}/auth.test.ts`,
      test: 'a verifier with inline keys > reads the scopes from scope as a list',
    },
  },
  {
    name: 'a token that names no key is checked with the first that fits',
    guarantee: 'access and secrets',
    file: `${kit}/auth.ts`,
    edits: [['const MOST_KEYS = 16;', 'const MOST_KEYS = 1;']],
    caughtBy: {
      file: `${kit}/auth.test.ts`,
      test: 'a verifier with inline keys > tries each key that fits a token which names none, and only so many',
    },
  },
  {
    name: 'a token with a young key is rejected for good',
    guarantee: 'access and secrets',
    file: `${kit}/keys.ts`,
    edits: [
      [
        'if (waitMs > 0) throw unavailable(',
        'if (waitMs > 0) return { set: tried, fresh: true }; if (waitMs > 0) throw unavailable(',
      ],
    ],
    caughtBy: {
      file: `${kit}/auth.test.ts`,
      test: 'a verifier with keys by URL > reads for guessed keys a few times at once, then now and then; a token that may be good gets 503, never 401',
    },
  },
  {
    name: 'a key of another certificate replaces the one in use',
    guarantee: 'access and secrets',
    file: `${kit}/certificate.ts`,
    edits: [
      ['if (!certificate.checkPrivateKey(', 'if (false && !certificate.checkPrivateKey('],
      ['return createSecureContext(settings);', 'return createSecureContext({});'],
    ],
    caughtBy: {
      file: `${kit}/certificate.integration.test.ts`,
      test: 'the certificate of the listeners > is there at the start, or there is no start',
    },
  },
  {
    name: 'a new certificate needs a restart',
    guarantee: 'access and secrets',
    file: `${kit}/certificate.ts`,
    edits: [['for (const server of followers) server.setSecureContext(settings);', '']],
    caughtBy: {
      file: `${kit}/certificate.integration.test.ts`,
      test: 'the certificate of the listeners > follows its files without a restart, and connections that are open live on',
    },
  },
  {
    name: 'a Secret is read that did not consent',
    guarantee: 'access and secrets',
    file: `${orderBook}/consent.ts`,
    edits: [['return isKept ? undefined : outdated;', 'return isKept ? outdated : undefined;']],
    caughtBy: {
      file: `${testing}/version-before.test.ts`,
      test: 'a new book that publishes > from a Secret that was not asked is not started',
    },
  },
  {
    name: 'credentials are sent as they are',
    guarantee: 'access and secrets',
    file: `${publishing}/credentials.ts`,
    edits: [["if (JWT.test(text) || JWT.test(password)) return 'look like a token of something else';", '']],
    caughtBy: {
      file: `${publishing}/credentials.test.ts`,
      test: 'credentials are looked at before anything is sent > rejected: a token of a ServiceAccount for redis',
    },
  },
  {
    name: 'the admin socket comes to books of the version before by itself, and restarts them',
    guarantee: 'access and secrets',
    file: `${orderBook}/objects.ts`,
    edits: [['return opensAdminSocket(statefulSet) || !isMadeFrom(book, image, statefulSet);', 'return true;']],
    caughtBy: {
      file: `${testing}/version-before.test.ts`,
      test: 'a book of the version before gets its admin socket with the next change that restarts it',
    },
  },
  {
    name: 'without tokens everybody is an administrator',
    guarantee: 'access and secrets',
    file: `${kit}/service.ts`,
    edits: [['scope === undefined ? undefined : adminRejection()', 'scope === undefined ? undefined : undefined']],
    caughtBy: {
      file: `${kit}/service.test.ts`,
      test: 'a service > asks for the scope of a route, and without tokens rejects it whoever calls',
    },
  },
  {
    name: 'every user of the machine can open the admin socket',
    guarantee: 'access and secrets',
    file: `${kit}/admin-socket.ts`,
    edits: [['chmodSync(made, 0o600);', 'chmodSync(made, 0o666);']],
    caughtBy: {
      file: `${kit}/admin-socket.integration.test.ts`,
      test: 'the admin socket > is for its user alone, and opens what has a scope',
    },
  },
  {
    name: 'a reader of a counter takes numbers',
    guarantee: 'access and secrets',
    file: 'workloads/sequence-counter/gateway/routes.ts',
    edits: [["method === 'GET' &&", '']],
    caughtBy: {
      file: 'workloads/sequence-counter/gateway/routes.test.ts',
      test: 'readers of a counter look at it, and change nothing',
    },
  },
  {
    name: 'a token without iat outlives the revocation of all',
    guarantee: 'access and secrets',
    file: 'workloads/kit/auth.ts',
    edits: [["jti = '', iat = 0", "jti = '', iat = Infinity"]],
    caughtBy: {
      file: 'workloads/kit/auth.test.ts',
      test: 'a verifier with inline keys > rejects tokens that were revoked, by id or by age, and no others',
    },
  },
  {
    name: 'keys are discovered by the document of another issuer',
    guarantee: 'access and secrets',
    file: 'workloads/kit/issuer.ts',
    edits: [['found?.issuer !== issuer', 'found === null']],
    caughtBy: {
      file: 'workloads/kit/issuer.test.ts',
      test: 'no keys are taken from an issuer that names another one',
    },
  },
];
