import type { SeededBug } from '../seeded-bug.ts';

const children = 'operator/controllers/children';
const testing = 'operator/controllers/testing';
const kit = 'workloads/kit';
const publishing = 'workloads/order-book/publishing';

export const accessBugs: readonly SeededBug[] = [
  {
    name: 'a counter that is restricted to some subjects serves every caller',
    guarantee: 'access and secrets',
    file: 'workloads/sequence-counter/gateway/access.ts',
    edits: [['counter.subjects?.has(subjectOf(request)) !== false', 'counter.subjects?.size !== 0']],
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
