import type { Condition } from '@sluice/runtime';
import * as Type from 'typebox';
import {
  choice,
  flag,
  foreign,
  integer,
  listBy,
  listOf,
  object,
  optional,
  type Rule,
  type Static,
  stringMap,
  text,
  textLike,
  time,
} from './schema.ts';

// Fields that more than one kind has.

const DNS_LABEL = '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$';
const DNS_NAME = '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$';

/** The version of one of our own workloads. */
export function workloadVersion() {
  return textLike('Version of the program in the pods; it must be in the image catalogue of the operator.', {
    max: 32,
    default: '1.0.0',
    expression: '^[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?$',
    message: 'must be a version such as "1.0.0" or "1.1.0-rc.1"',
  });
}

/** The name of an object of the API in the same namespace. */
export function objectName(description: string) {
  return textLike(description, {
    max: 253,
    expression: DNS_NAME,
    message:
      'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or digit',
  });
}

/** A name of at most 63 lower-case letters, digits and dashes. */
export function label(description: string, max = 63) {
  return textLike(description, {
    max,
    expression: DNS_LABEL,
    message: 'must be lower-case letters, digits and "-", starting and ending with a letter or digit',
  });
}

export function hostName(description: string) {
  return textLike(description, {
    max: 253,
    expression: DNS_NAME,
    message: 'must be a host name such as "app.example.com"',
  });
}

/** A decimal number written as text, such as "0.05" or "-3". */
export function decimal(description: string) {
  return textLike(description, {
    max: 32,
    expression: '^-?(0|[1-9][0-9]*)(\\.[0-9]+)?$',
    message: 'must be a decimal number in quotes, such as "0.1" or "250"',
  });
}

const base64url = (description: string, max: number) =>
  textLike(description, { max, expression: '^[A-Za-z0-9_-]+$', message: 'must be base64url text without padding' });

const publicKey = object(
  'One public key (RFC 7517).',
  {
    kty: choice('Key type.', ['RSA', 'EC', 'OKP']),
    kid: text('Key id that tokens name in their header.', { max: 256 }),
    alg: optional(
      choice('Algorithm the key is for; absent: any that its type allows.', [
        'RS256',
        'RS384',
        'RS512',
        'PS256',
        'PS384',
        'PS512',
        'ES256',
        'ES384',
        'EdDSA',
      ]),
    ),
    use: optional(choice('Purpose of the key.', ['sig'])),
    n: optional(base64url('Modulus of an RSA key.', 2048)),
    e: optional(base64url('Exponent of an RSA key.', 16)),
    crv: optional(choice('Curve of an EC or OKP key.', ['P-256', 'P-384', 'Ed25519'])),
    x: optional(base64url('First coordinate of an EC key, or the OKP key.', 128)),
    y: optional(base64url('Second coordinate of an EC key.', 128)),
  },
  {
    rules: [
      { rule: "self.kty != 'RSA' || (has(self.n) && has(self.e))", message: 'a key with kty RSA must have n and e' },
      {
        rule: "self.kty != 'EC' || (has(self.crv) && self.crv != 'Ed25519' && has(self.x) && has(self.y))",
        message: 'a key with kty EC must have crv P-256 or P-384, and x and y',
      },
      {
        rule: "self.kty != 'OKP' || (has(self.crv) && self.crv == 'Ed25519' && has(self.x))",
        message: 'a key with kty OKP must have crv Ed25519, and x',
      },
    ],
  },
);

/** Two ways to say who may call, as sentences of the API and of conditions name them. */
export const AUTH_WAYS =
  '"auth: {jwt: {issuer: …, audience: …, jwksURL: …}}" for callers with a token, or "auth: {allowAnonymous: true}" for anybody who reaches the Service';

/** Openness is said, never left out. An object of the version that did not ask for it may still be changed in other ways. */
export const authRequired: Rule = {
  rule: 'has(self.auth) || (oldSelf.hasValue() && !has(oldSelf.value().auth))',
  message: `say who may call: ${AUTH_WAYS}`,
  optionalOldSelf: true,
  fieldPath: '.auth',
};

/** Who may call the service: required of a new resource by `authRequired`. */
export function auth() {
  return object(
    'Who may call the service: callers with a token, or anybody. Required in a new resource.',
    {
      jwt: optional(
        object(
          'Requests must carry a JSON Web Token with iss, aud, sub and exp, signed by one of the issuer’s keys.',
          {
            issuer: textLike('Required value of the iss claim.', {
              max: 256,
              expression: '^[!-~]+$',
              message: 'must be the iss value of your tokens, without spaces, such as "https://issuer.example"',
            }),
            audience: textLike('Required value of the aud claim; give each resource its own.', {
              max: 256,
              expression: '^[!-~]+$',
              message: 'must be the aud value of your tokens, without spaces, such as "invoices.shop"',
            }),
            jwksURL: optional(
              textLike(
                'Where the issuer publishes its public keys; https, or http to a Service of this cluster. Absent, and no jwks: where the issuer says (OpenID Connect Discovery).',
                {
                  max: 512,
                  expression:
                    '^(https://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[!-~]*)?|http://[a-z0-9-]+\\.[a-z0-9-]+\\.svc(\\.cluster\\.local)?(:[0-9]{1,5})?(/[!-~]*)?)$',
                  message:
                    'must be an https:// URL, or an http:// URL of a Service in this cluster such as "http://issuer.auth.svc/jwks"',
                },
              ),
            ),
            jwks: optional(
              object('The public keys themselves, for an issuer that publishes none.', {
                keys: listBy('kid', publicKey, 'Public keys, at most 16.', { min: 1, max: 16 }),
              }),
            ),
            revoked: optional(
              object('Tokens that get 401 although they have not expired. A change replaces the pods.', {
                ids: optional(
                  listOf(text('The jti claim of a token.', { max: 128 }), 'Single tokens, at most 256.', { max: 256 }),
                ),
                issuedBefore: optional(time('All tokens whose iat claim is earlier, or missing.')),
              }),
            ),
          },
          {
            rules: [
              {
                rule: '!has(self.jwksURL) || !has(self.jwks)',
                message: 'may have only one of jwksURL and jwks: where the keys are published, or the keys themselves',
              },
              {
                rule: "has(self.jwksURL) || has(self.jwks) || self.issuer.startsWith('https://')",
                message: 'must have jwksURL or jwks, or an https:// URL as issuer, which is then asked for its keys',
              },
            ],
          },
        ),
      ),
      allowAnonymous: optional(
        flag('Callers are asked for no token: whoever reaches the Service may do all that it does.'),
      ),
    },
    {
      rules: [
        {
          rule: 'has(self.jwt) != (has(self.allowAnonymous) && self.allowAnonymous)',
          message: 'must have exactly one of jwt and "allowAnonymous: true": callers with a token, or anybody',
        },
      ],
    },
  );
}
export type Auth = Static<ReturnType<typeof auth>>;

/** The certificate that clients see. */
export function tls() {
  return object('TLS on all listeners for clients: HTTP, WebSocket and binary. Absent: they speak without it.', {
    secretName: objectName(
      'Secret of type kubernetes.io/tls in the same namespace: keys tls.crt and tls.key. A change of it is used without a restart.',
    ),
  });
}
export type Tls = Static<ReturnType<typeof tls>>;

const exposeRules: readonly Rule[] = [
  {
    rule: 'has(self.gatewayName) != has(self.ingressClassName)',
    message: 'must have exactly one of gatewayName and ingressClassName: what carries the traffic in',
  },
  {
    rule: '!has(self.gatewayNamespace) || has(self.gatewayName)',
    message: 'gatewayNamespace is accepted only with gatewayName',
  },
  {
    rule: '!(has(self.filters) || has(self.timeouts)) || has(self.gatewayName)',
    message: 'filters and timeouts are accepted only with gatewayName: an Ingress has none',
  },
];

function labelSelector(of: string) {
  return object(`${of} with all of these labels; {} selects all.`, {
    matchLabels: optional(stringMap('Labels and their values.', 16)),
    matchExpressions: optional(
      listOf(
        object('One requirement on the labels.', {
          key: text('Name of the label.', { max: 317 }),
          operator: choice('How values are used.', ['In', 'NotIn', 'Exists', 'DoesNotExist']),
          values: optional(listOf(text('A value.', { min: 0, max: 63 }), 'Values, for In and NotIn.', { max: 32 })),
        }),
        'Requirements, all of which must hold.',
        { max: 16 },
      ),
    ),
  });
}

/** Who reaches which port, where the network of the cluster enforces NetworkPolicies. */
export function networkPolicy() {
  return object(
    'Which pods reach the pods of this resource, where the network of the cluster enforces NetworkPolicies.',
    {
      mode: optional(
        choice(
          'Managed: the operator makes a NetworkPolicy. It opens client ports to pods of the namespace with the label client.sluice.dev/<name>: "true" and to clients, the metrics port to pods of any namespace with metrics.sluice.dev/scraper: "true", peer ports to the pods themselves. Disabled: it makes none. Absent: Managed, but a resource of a version that made none stays open until this says what it shall be.',
          ['Managed', 'Disabled'],
        ),
      ),
      clients: optional(
        listOf(
          object(
            'Pods that reach the client ports: of this namespace by podSelector, of other ones by namespaceSelector.',
            {
              namespaceSelector: optional(labelSelector('Namespaces')),
              podSelector: optional(labelSelector('Pods')),
            },
            {
              rules: [
                {
                  rule: 'has(self.namespaceSelector) || has(self.podSelector)',
                  message: 'must have namespaceSelector, podSelector or both',
                },
              ],
            },
          ),
          'More clients, 16 at most. For what these cannot say, make a NetworkPolicy of your own: policies add up.',
          { max: 16 },
        ),
      ),
    },
  );
}
export type NetworkPolicySpec = Static<ReturnType<typeof networkPolicy>>;

function duration(description: string) {
  return textLike(description, {
    max: 28,
    expression: '^([0-9]{1,5}(h|m|s|ms)){1,4}$',
    message: 'must be a duration such as "30s" or "1m30s"',
  });
}

/** How clients outside the cluster reach a Service. */
export function expose() {
  return object(
    'How clients outside the cluster reach the Service.',
    {
      host: hostName(
        'Host name that clients use. It belongs to the namespace that had it first; resources of that namespace share it by path.',
      ),
      path: textLike('Path prefix that belongs to this resource.', {
        max: 256,
        default: '/',
        expression: '^/[!-~]*$',
        message: 'must start with "/" and have no spaces',
      }),
      gatewayName: optional(objectName('Gateway (gateway.networking.k8s.io) to attach an HTTPRoute to.')),
      gatewayNamespace: optional(
        label('Namespace of the Gateway, which has to allow routes from here; absent: the same.'),
      ),
      ingressClassName: optional(objectName('IngressClass to use where there is no Gateway.')),
      filters: optional(
        listOf(
          foreign<object>('An HTTPRouteFilter, such as type RequestHeaderModifier.'),
          'What the Gateway does with each request on its way, as in a rule of an HTTPRoute. 1 to 16.',
          { min: 1, max: 16 },
        ),
      ),
      timeouts: optional(
        object('When the Gateway gives a request up. Absent: as the Gateway has it.', {
          request: optional(duration('For the whole answer; "0s": never.')),
          backendRequest: optional(duration('For one try to get it from a pod.')),
        }),
      ),
    },
    { rules: exposeRules },
  );
}
export type Expose = Static<ReturnType<typeof expose>>;

/** Of status: which host and path a resource has. */
export function exposed() {
  return object('What outside of the cluster leads to this resource.', {
    host: text('Host name.', { max: 253 }),
    path: text('Path prefix.', { max: 256 }),
    time: time('Since when: of several resources that ask for the same, the first one has it.'),
  });
}
export type Exposed = Static<ReturnType<typeof exposed>>;

const conditionSchema = Type.Unsafe<Condition>(
  object('One observation about the resource.', {
    type: textLike('Name of the condition, CamelCase.', {
      max: 316,
      expression: '^[A-Z][A-Za-z0-9]*$',
      message: 'must be CamelCase',
    }),
    status: choice('Whether it holds.', ['True', 'False', 'Unknown']),
    reason: text('Why, in one CamelCase word for programs.', { max: 1024 }),
    message: text('Why, in a sentence for people.', { min: 0, max: 32768 }),
    lastTransitionTime: Type.String({ description: 'When status last changed.', format: 'date-time' }),
    observedGeneration: optional(
      integer('Generation of the spec that this was computed from.', { min: 0, max: Number.MAX_SAFE_INTEGER }),
    ),
  }),
);

/** Status fields that every kind has. */
export function commonStatus() {
  return {
    observedGeneration: optional(
      integer('Generation of the spec that this status was computed from.', { min: 0, max: Number.MAX_SAFE_INTEGER }),
    ),
    conditions: optional(
      listBy('type', conditionSchema, 'What is true about the resource now; Ready sums it up.', { max: 32 }),
    ),
    replicas: optional(integer('Pods that exist and are not being deleted.', { min: 0, max: 10_000 })),
    readyReplicas: optional(integer('Pods that are ready to serve.', { min: 0, max: 10_000 })),
    selector: optional(text('Label selector of the pods, for autoscalers.', { min: 0, max: 1024 })),
    version: optional(text('Version that all pods run; absent while they differ.', { max: 63 })),
  };
}
