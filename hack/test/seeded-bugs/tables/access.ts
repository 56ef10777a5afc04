import type { SeededBug } from '../seeded-bug.ts';

const children = 'operator/controllers/children';
const orderBook = 'operator/controllers/order-book';
const testing = 'operator/controllers/testing';
const kit = 'workloads/kit';
const publishing = 'workloads/order-book/publishing';

export const accessBugs: readonly SeededBug[] = [
  {
    name: 'a counter that is restricted to some subjects serves every caller',
    guarantee: 'access and secrets',
    file: 'workloads/sequence-counter/gateway/routes.ts',
    edits: [["counter.subjects?.has(caller?.subject ?? '') !== false", 'counter.subjects?.size !== 0']],
    caughtBy: {
      file: 'workloads/sequence-counter/gateway/routes.test.ts',
      test: 'a counter that lists subjects rejects all other callers',
    },
  },
  {
    name: 'an upgrade adds a NetworkPolicy that blocks existing clients',
    guarantee: 'access and secrets',
    file: `${children}/network-policy.ts`,
    edits: [
      ["return isOurs && !known ? 'Undecided' : 'Managed';", "return isOurs && known ? 'Undecided' : 'Managed';"],
    ],
    caughtBy: {
      file: `${children}/network-policy.test.ts`,
      test: 'the isolation mode > a resource created before NetworkPolicy support',
    },
  },
  {
    name: 'every pod in the cluster can reach the client ports',
    guarantee: 'access and secrets',
    file: `${children}/network-policy.ts`,
    edits: [['from: [ownClients, ...clients]', 'from: [ownClients, ...clients, { namespaceSelector: {} }]']],
    caughtBy: {
      file: `${children}/network-policy.test.ts`,
      test: 'only clients reach client ports, only scrapers reach metrics, and only peers reach peer ports',
    },
  },
  {
    name: 'a NetworkPolicy that the operator does not own is deleted',
    guarantee: 'access and secrets',
    file: `${children}/network-policy.ts`,
    edits: [['return observed !== undefined && isOwn(primary, observed)', 'return observed !== undefined']],
    caughtBy: {
      file: `${children}/network-policy.test.ts`,
      test: 'an obsolete NetworkPolicy > is deleted only if the resource owns it',
    },
  },
  {
    name: 'a resource without spec.auth allows anonymous access',
    guarantee: 'access and secrets',
    file: 'operator/controllers/framework/acceptance.ts',
    edits: [
      ['if (specifiesAuth(auth) || open) return undefined;', 'if (specifiesAuth(auth) || !open) return undefined;'],
    ],
    caughtBy: {
      file: `${testing}/previous-release.test.ts`,
      test: 'a resource without spec.auth > counter-open is not started',
    },
  },
  {
    name: 'removing spec.auth disables authentication',
    guarantee: 'access and secrets',
    file: 'operator/controllers/framework/acceptance.ts',
    edits: [['return isOurs && tokenRequirement(primary) === undefined;', 'return isOurs;']],
    caughtBy: {
      file: `${testing}/previous-release.test.ts`,
      test: 'a resource without spec.auth > removing spec.auth does not open a workload that required tokens',
    },
  },
  {
    name: 'an operator upgrade restarts a resource that has no spec.auth yet',
    guarantee: 'access and secrets',
    file: 'operator/controllers/framework/stateful-kind.ts',
    edits: [
      [
        'isHeld && isOutsideCatalog && !isVersionChanged ? running : image',
        'isHeld && isOutsideCatalog && isVersionChanged ? running : image',
      ],
    ],
    caughtBy: {
      file: `${testing}/previous-release.test.ts`,
      test: 'a resource created by the previous release > book-open keeps running its image when the catalog changes',
    },
  },
  {
    name: 'the pod template of a resource from the previous release changes',
    guarantee: 'access and secrets',
    file: `${orderBook}/settings.ts`,
    edits: [['...(auth?.jwt !== undefined && { auth: { jwt: auth.jwt } }),', '...(auth !== undefined && { auth }),']],
    caughtBy: {
      file: `${testing}/previous-release.test.ts`,
      test: 'a resource created by the previous release > book-open is not restarted by explicitly allowing anonymous access',
    },
  },
  {
    name: 'a scope claim in list form is ignored',
    guarantee: 'access and secrets',
    file: `${kit}/auth/auth.ts`,
    edits: [['[scope, scp].flat().filter(', '[scope, scp].filter(']],
    caughtBy: {
      file: `${kit}/auth/auth.test.ts`,
      test: 'a verifier with inline keys > reads the scopes from scope as a list',
    },
  },
  {
    name: 'a token without a key ID is checked against only the first matching key',
    guarantee: 'access and secrets',
    file: `${kit}/auth/auth.ts`,
    edits: [['const MAX_KEYS_TRIED = 16;', 'const MAX_KEYS_TRIED = 1;']],
    caughtBy: {
      file: `${kit}/auth/auth.test.ts`,
      test: 'a verifier with inline keys > tries a limited number of matching keys for a token without a key ID',
    },
  },
  {
    name: 'a token signed with a newly rotated key gets a permanent error',
    guarantee: 'access and secrets',
    file: `${kit}/auth/keys.ts`,
    edits: [
      [
        'if (waitMs > 0) throw unavailable(',
        'if (waitMs > 0) return { set: tried, fresh: true }; if (waitMs > 0) throw unavailable(',
      ],
    ],
    caughtBy: {
      file: `${kit}/auth/auth.test.ts`,
      test: 'a verifier with keys by URL > rate-limits fetches for unknown keys; a token that may be valid gets 503, never 401',
    },
  },
  {
    name: 'a private key that does not match the certificate is loaded',
    guarantee: 'access and secrets',
    file: `${kit}/tls/certificate.ts`,
    edits: [
      ['if (!certificate.checkPrivateKey(', 'if (false && !certificate.checkPrivateKey('],
      ['return createSecureContext(settings);', 'return createSecureContext({});'],
    ],
    caughtBy: {
      file: `${kit}/tls/certificate.integration.test.ts`,
      test: 'the server certificate > must be usable at startup',
    },
  },
  {
    name: 'a renewed certificate is not used until a restart',
    guarantee: 'access and secrets',
    file: `${kit}/tls/certificate.ts`,
    edits: [['for (const server of followers) server.setSecureContext(settings);', '']],
    caughtBy: {
      file: `${kit}/tls/certificate.integration.test.ts`,
      test: 'the server certificate > is reloaded from its files without a restart, and open connections are kept',
    },
  },
  {
    name: 'a Secret without the required key is used',
    guarantee: 'access and secrets',
    file: `${orderBook}/publishing/secret-keys.ts`,
    edits: [['return isKept ? undefined : outdated;', 'return isKept ? outdated : undefined;']],
    caughtBy: {
      file: `${testing}/previous-release.test.ts`,
      test: 'a new book that publishes > with a custom credentials key is not started',
    },
  },
  {
    name: 'a ServiceAccount token is sent to the broker as credentials',
    guarantee: 'access and secrets',
    file: `${publishing}/credentials.ts`,
    edits: [["if (JWT.test(text) || JWT.test(password)) return 'look like a JSON Web Token for another service';", '']],
    caughtBy: {
      file: `${publishing}/credentials.test.ts`,
      test: 'credentials are validated before anything is sent > rejected: a token of a ServiceAccount for redis',
    },
  },
  {
    name: 'an upgrade adds the admin socket to existing order books and restarts them',
    guarantee: 'access and secrets',
    file: `${orderBook}/objects.ts`,
    edits: [['return opensAdminSocket(statefulSet) || !matchesSpec(book, image, statefulSet);', 'return true;']],
    caughtBy: {
      file: `${testing}/previous-release.test.ts`,
      test: 'a book of the previous release gets its admin socket with the next change that restarts it',
    },
  },
  {
    name: 'anonymous callers can use the admin routes',
    guarantee: 'access and secrets',
    file: `${kit}/http/service.ts`,
    edits: [['scope === undefined ? undefined : adminRejection()', 'scope === undefined ? undefined : undefined']],
    caughtBy: {
      file: `${kit}/http/service.test.ts`,
      test: 'a service > requires the scope of a route, and rejects every caller if authentication is disabled',
    },
  },
  {
    name: 'every local user can open the admin socket',
    guarantee: 'access and secrets',
    file: `${kit}/http/admin-socket.ts`,
    edits: [['chmodSync(temporaryPath, 0o600);', 'chmodSync(temporaryPath, 0o666);']],
    caughtBy: {
      file: `${kit}/http/admin-socket.integration.test.ts`,
      test: 'the admin socket > is accessible only to its user, and serves routes that have a scope',
    },
  },
  {
    name: 'a read-only subject can request numbers',
    guarantee: 'access and secrets',
    file: 'workloads/sequence-counter/gateway/routes.ts',
    edits: [["method === 'GET' &&", '']],
    caughtBy: {
      file: 'workloads/sequence-counter/gateway/routes.test.ts',
      test: 'readers of a counter have read-only access',
    },
  },
  {
    name: 'a token without an iat claim survives revocation by issue time',
    guarantee: 'access and secrets',
    file: 'workloads/kit/auth/auth.ts',
    edits: [["jti = '', iat = 0", "jti = '', iat = Infinity"]],
    caughtBy: {
      file: 'workloads/kit/auth/auth.test.ts',
      test: 'a verifier with inline keys > rejects tokens that were revoked, by id or by age, and no others',
    },
  },
  {
    name: 'a Microsoft Entra token cannot be revoked by its ID',
    guarantee: 'access and secrets',
    file: `${kit}/auth/auth.ts`,
    edits: [['id === jti || id === uti', 'id === jti']],
    caughtBy: {
      file: `${kit}/auth/auth.test.ts`,
      test: 'a verifier with inline keys > revokes a Microsoft Entra token by its uti claim',
    },
  },
  {
    name: 'a client certificate is used although its Secret lacks the required key',
    guarantee: 'access and secrets',
    file: `${publishing}/secret-files.ts`,
    edits: [["if (markerFile !== undefined) await read('client certificate marker', markerFile);", '']],
    caughtBy: {
      file: `${publishing}/secret-files.test.ts`,
      test: 'a client certificate is not read without its marker file',
    },
  },
  {
    name: 'signing keys are taken from the discovery document of another issuer',
    guarantee: 'access and secrets',
    file: 'workloads/kit/auth/issuer.ts',
    edits: [['found?.issuer !== issuer', 'found === null']],
    caughtBy: {
      file: 'workloads/kit/auth/issuer.test.ts',
      test: 'no keys are accepted from an issuer that names another one',
    },
  },
];
