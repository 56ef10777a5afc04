import type { Condition } from '@sluice/runtime';
import * as Type from 'typebox';
import { RELEASE } from './releases.ts';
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

/** The version of a Sluice workload (an order book or a counter). */
export function workloadVersion() {
  const description =
    'Version of the Sluice workload to run. Must be listed in the operator’s image catalog. The default is stored when the resource is created, so an operator upgrade does not change it.';
  return textLike(description, {
    max: 32,
    default: RELEASE,
    expression: '^[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?$',
    message: 'must be a version such as "1.0.0" or "1.1.0-rc.1"',
  });
}

/** The name of a Kubernetes object in the same namespace. */
export function objectName(description: string) {
  return textLike(description, {
    max: 253,
    expression: DNS_NAME,
    message:
      'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or digit',
  });
}

/** A DNS label of at most `max` lowercase letters, digits and dashes. */
export function label(description: string, max = 63) {
  return textLike(description, {
    max,
    expression: DNS_LABEL,
    message: 'must be lower-case letters, digits and "-", starting and ending with a letter or digit',
  });
}

function hostName(description: string) {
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
  'A public key in JSON Web Key format (RFC 7517).',
  {
    kty: choice('Key type.', ['RSA', 'EC', 'OKP']),
    kid: text('Key ID, matched against the kid header of a token.', { max: 256 }),
    alg: optional(
      choice(
        'Signature algorithm that the key is used with. If unset, any algorithm that is valid for the key type is accepted.',
        ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'EdDSA'],
      ),
    ),
    use: optional(choice('Intended use of the key. Only sig (signature) is supported.', ['sig'])),
    n: optional(base64url('Modulus of an RSA key, base64url-encoded.', 2048)),
    e: optional(base64url('Exponent of an RSA key, base64url-encoded.', 16)),
    crv: optional(choice('Curve of an EC or OKP key.', ['P-256', 'P-384', 'Ed25519'])),
    x: optional(base64url('X coordinate of an EC key, or the public key of an OKP key, base64url-encoded.', 128)),
    y: optional(base64url('Y coordinate of an EC key, base64url-encoded.', 128)),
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

/** The two ways to configure authentication, as text for validation errors and condition messages. */
export const AUTH_WAYS =
  '"auth: {jwt: {issuer: …, audience: …, jwksURL: …}}" to require tokens, or "auth: {allowAnonymous: true}" to allow any client that can reach the Service';

/**
 * Requires `auth`, so that anonymous access is always explicit. A stored object without `auth` can still be updated
 * and deleted, and the operator rejects it.
 */
export const authRequired: Rule = {
  rule: 'has(self.auth) || (oldSelf.hasValue() && !has(oldSelf.value().auth))',
  message: `authentication must be configured: set ${AUTH_WAYS}`,
  optionalOldSelf: true,
  fieldPath: '.auth',
};

/** The message for anonymous access from outside the cluster without consent. */
export const EXPOSURE_CONSENT =
  'with allowAnonymous, expose and a service type other than ClusterIP admit anyone outside the cluster: use auth.jwt, or set "auth.allowAnonymousExposure: true"';

const isExposedWithoutConsent = (spec: string): string =>
  `${spec}.?auth.?allowAnonymous.orValue(false) && !${spec}.?auth.?allowAnonymousExposure.orValue(false) && (has(${spec}.expose) || ${spec}.?service.?type.orValue('ClusterIP') != 'ClusterIP')`;

/** A stored object without the consent can still be updated, and the operator rejects its upgrade. */
export const exposureConsent: Rule = {
  rule: `!(${isExposedWithoutConsent('self')}) || (oldSelf.hasValue() && ${isExposedWithoutConsent('oldSelf.value()')})`,
  message: EXPOSURE_CONSENT,
  optionalOldSelf: true,
};

/** The schema of `spec.auth`, which configures client authentication. `authRequired` requires it for new resources. */
export function auth() {
  return object(
    'Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.',
    {
      jwt: optional(
        object(
          'Requires each request to carry a JSON Web Token that has the claims iss, aud, sub and exp and is signed with one of the issuer’s keys.',
          {
            issuer: textLike('Required value of the iss claim.', {
              max: 256,
              expression: '^[!-~]+$',
              message: 'must be the iss value of your tokens, without spaces, such as "https://issuer.example"',
            }),
            audience: textLike('Required value of the aud claim. Use a different audience for each resource.', {
              max: 256,
              expression: '^[!-~]+$',
              message: 'must be the aud value of your tokens, without spaces, such as "invoices.shop"',
            }),
            jwksURL: optional(
              textLike(
                'URL of the issuer’s JSON Web Key Set. Must use https, or http for a Service in this cluster. If neither jwksURL nor jwks is set, the URL is found through OpenID Connect Discovery.',
                {
                  max: 512,
                  expression:
                    '^(https://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[!-~]*)?|http://[a-z0-9-]+\\.[a-z0-9-]+\\.svc(\\.cluster\\.local)?(:[0-9]{1,5})?(/[!-~]*)?)$',
                  message:
                    'must be an https:// URL, or an http:// URL of a Service in this cluster such as "http://issuer.auth.svc/jwks"',
                },
              ),
            ),
            ca: optional(
              textLike(
                'PEM-encoded CA certificates that verify the issuer during OpenID Connect Discovery and when its key set is fetched. They are used instead of the system trust store. Changing this field restarts the pods.',
                {
                  max: 32_768,
                  expression: '^(\\s*-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\\s]+-----END CERTIFICATE-----)+\\s*$',
                  message:
                    'must be one or more PEM blocks from "-----BEGIN CERTIFICATE-----" to "-----END CERTIFICATE-----", without a private key or other text',
                },
              ),
            ),
            jwks: optional(
              object('Inline JSON Web Key Set, for an issuer that does not publish its public keys.', {
                keys: listBy('kid', publicKey, 'Public keys used to verify token signatures. At most 16.', {
                  min: 1,
                  max: 16,
                }),
              }),
            ),
            revoked: optional(
              object(
                'Revoked tokens, which are rejected with HTTP 401 even if they have not expired. Changing this field restarts the pods.',
                {
                  ids: optional(
                    listOf(
                      text('A token ID: the jti or uti claim of a revoked token.', { max: 128 }),
                      'IDs (jti claims, or uti claims for Microsoft Entra ID) of revoked tokens. At most 256.',
                      { max: 256 },
                    ),
                  ),
                  issuedBefore: optional(
                    time('Revokes all tokens whose iat claim is earlier than this time or is missing.'),
                  ),
                },
              ),
            ),
          },
          {
            rules: [
              {
                rule: '!has(self.jwksURL) || !has(self.jwks)',
                message:
                  'may have only one of jwksURL and jwks: specify either the URL of the key set or the keys inline',
              },
              {
                rule: "has(self.jwksURL) || has(self.jwks) || self.issuer.startsWith('https://')",
                message: 'must have jwksURL or jwks, or an https:// URL as issuer for OpenID Connect Discovery',
              },
              {
                rule: "!has(self.ca) || (has(self.jwksURL) ? self.jwksURL.startsWith('https://') : !has(self.jwks) && !(self.issuer in ['https://kubernetes.default.svc', 'https://kubernetes.default.svc.cluster.local']))",
                message:
                  'ca requires keys that are fetched over https: omit it with inline jwks, an http:// jwksURL, or the ServiceAccount issuer of this cluster',
              },
            ],
          },
        ),
      ),
      allowAnonymous: optional(
        flag('Disables authentication. Any client that can reach the Service can use it without a token.'),
      ),
      allowAnonymousExposure: optional(
        flag('Allows spec.expose, or a Service of type NodePort or LoadBalancer, together with allowAnonymous.'),
      ),
    },
    {
      rules: [
        {
          rule: 'has(self.jwt) != (has(self.allowAnonymous) && self.allowAnonymous)',
          message: 'must have exactly one of jwt and "allowAnonymous: true"',
        },
      ],
    },
  );
}
export type Auth = Static<ReturnType<typeof auth>>;

/** The schema of `spec.accessLog`. */
export function accessLog() {
  return flag(
    'Writes one JSON line per request to the container log, with the request ID and the subject of the token. Disabled if unset. Changing it triggers a rolling update.',
  );
}

/** The schema of `spec.tls`, which names the server certificate that is presented to clients. */
export function tls() {
  return object(
    'Enables TLS on all client-facing listeners (HTTP, WebSocket and the binary protocol). If unset, they use plaintext.',
    {
      secretName: objectName(
        'Name of a Secret of type kubernetes.io/tls in the same namespace, with the keys tls.crt and tls.key. An updated certificate is loaded without a restart.',
      ),
    },
  );
}
export type Tls = Static<ReturnType<typeof tls>>;

const exposeRules: readonly Rule[] = [
  {
    rule: 'has(self.gatewayName) != has(self.ingressClassName)',
    message: 'must have exactly one of gatewayName and ingressClassName',
  },
  {
    rule: '!has(self.gatewayNamespace) || has(self.gatewayName)',
    message: 'gatewayNamespace requires gatewayName',
  },
  {
    rule: '!(has(self.filters) || has(self.timeouts)) || has(self.gatewayName)',
    message: 'filters and timeouts require gatewayName: an Ingress does not support them',
  },
  {
    rule: '!has(self.sectionName) || has(self.gatewayName)',
    message: 'sectionName requires gatewayName',
  },
  {
    rule: '!has(self.tls) || has(self.ingressClassName)',
    message: 'tls requires ingressClassName: with a Gateway, select an HTTPS listener with sectionName',
  },
  {
    rule: "!has(self.annotations) || self.annotations.all(key, !key.startsWith('sluice.dev/'))",
    message: 'annotations may not start with "sluice.dev/": this prefix is reserved for the operator',
  },
];

export function labelSelector(of: string) {
  return object(`Label selector for ${of}. An empty selector ({}) matches all ${of}.`, {
    matchLabels: optional(stringMap('Labels that an object must have, with these exact values.', 16)),
    matchExpressions: optional(
      listOf(
        object('A label selector requirement.', {
          key: text('Label key that the requirement applies to.', { max: 317 }),
          operator: choice('Relationship between the label key and the values.', [
            'In',
            'NotIn',
            'Exists',
            'DoesNotExist',
          ]),
          values: optional(
            listOf(text('A label value.', { min: 0, max: 63 }), 'Label values for the In and NotIn operators.', {
              max: 32,
            }),
          ),
        }),
        'Label selector requirements, all of which must be met.',
        { max: 16 },
      ),
    ),
  });
}

/** The schema of `spec.networkPolicy`, which restricts ingress if the cluster enforces NetworkPolicies. */
export function networkPolicy() {
  return object(
    'Restricts ingress to the pods of this resource. Has an effect only if the network plugin of the cluster enforces NetworkPolicies.',
    {
      mode: optional(
        choice(
          'Whether the operator creates a NetworkPolicy. With Managed, client ports are open to pods in the same namespace that have the label client.sluice.dev/<name>: "true" and to the peers listed in clients; the metrics port is open to pods that have the label metrics.sluice.dev/scraper: "true" in namespaces that have it too; and peer ports are open to the pods of this resource. With Disabled, no NetworkPolicy is created. Defaults to Managed.',
          ['Managed', 'Disabled'],
        ),
      ),
      clients: optional(
        listOf(
          object(
            'Pods that may connect to the client ports. podSelector alone selects pods in the same namespace; use namespaceSelector for other namespaces.',
            {
              namespaceSelector: optional(labelSelector('namespaces')),
              podSelector: optional(labelSelector('pods')),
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
          'Additional peers that may connect to the client ports. At most 16. For rules that selectors cannot express, such as an ipBlock, create your own NetworkPolicy: policies are additive.',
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

/** The schema of `spec.expose`, which makes a Service reachable from outside the cluster. */
export function expose() {
  return object(
    'Exposes the Service outside the cluster through an HTTPRoute or an Ingress. Set exactly one of gatewayName and ingressClassName.',
    {
      host: hostName(
        'Host name that clients connect to. A host belongs to the first namespace that claims it; resources in that namespace can share it by using different paths.',
      ),
      path: textLike('URL path prefix that is routed to this resource.', {
        max: 256,
        default: '/',
        expression: '^/[!-~]*$',
        message: 'must start with "/" and have no spaces',
      }),
      gatewayName: optional(
        objectName('Name of the Gateway (gateway.networking.k8s.io) that the operator attaches an HTTPRoute to.'),
      ),
      gatewayNamespace: optional(
        label(
          'Namespace of the Gateway. Defaults to the namespace of this resource. The Gateway must allow routes from the namespace of this resource.',
        ),
      ),
      sectionName: optional(
        objectName(
          'Name of the Gateway listener to attach the HTTPRoute to. Defaults to all listeners that match the host. Requires gatewayName.',
        ),
      ),
      ingressClassName: optional(
        objectName('Name of the IngressClass. If set, the operator creates an Ingress instead of an HTTPRoute.'),
      ),
      tls: optional(
        object('TLS termination for the host at the Ingress. Requires ingressClassName.', {
          secretName: optional(
            objectName(
              'Name of a Secret of type kubernetes.io/tls in the same namespace. If unset, the Ingress controller uses its default certificate.',
            ),
          ),
        }),
      ),
      annotations: optional(stringMap('Annotations to add to the Ingress or HTTPRoute. At most 32.', 32)),
      filters: optional(
        listOf(
          foreign<object>('An HTTPRouteFilter, for example of type RequestHeaderModifier.'),
          'Filters that the Gateway applies to each request, as in an HTTPRoute rule, 1 to 16. Requires gatewayName.',
          { min: 1, max: 16 },
        ),
      ),
      timeouts: optional(
        object(
          'Request timeouts, as in an HTTPRoute rule. If unset, the defaults of the Gateway apply. Requires gatewayName.',
          {
            request: optional(
              duration('Maximum time for the Gateway to respond to a request. "0s" disables the timeout.'),
            ),
            backendRequest: optional(duration('Maximum time for a single request from the Gateway to a pod.')),
          },
        ),
      ),
    },
    { rules: exposeRules },
  );
}
export type Expose = Static<ReturnType<typeof expose>>;

/** The schema of `status.exposed`: the host and path that a resource has claimed. */
export function exposed() {
  return object('External host and path that are routed to this resource.', {
    host: text('Host name that this resource has claimed.', { max: 253 }),
    path: text('URL path prefix that this resource has claimed.', { max: 256 }),
    time: time(
      'Time at which this resource claimed the host and path. If several resources conflict, the earliest claim wins.',
    ),
  });
}
export type Exposed = Static<ReturnType<typeof exposed>>;

const conditionSchema = Type.Unsafe<Condition>(
  object('One aspect of the current state of the resource.', {
    type: textLike('Type of the condition, in CamelCase.', {
      max: 316,
      expression: '^[A-Z][A-Za-z0-9]*$',
      message: 'must be CamelCase',
    }),
    status: choice('Status of the condition: True, False or Unknown.', ['True', 'False', 'Unknown']),
    reason: text('Machine-readable reason for the status of the condition, in CamelCase.', { max: 1024 }),
    message: text('Human-readable explanation of the status of the condition.', { min: 0, max: 32768 }),
    lastTransitionTime: Type.String({
      description: 'Time at which the condition last changed from one status to another.',
      format: 'date-time',
    }),
    observedGeneration: optional(
      integer('The metadata.generation that the condition is based on.', { min: 0, max: Number.MAX_SAFE_INTEGER }),
    ),
  }),
);

/** The status fields of every kind that runs pods. The other kinds use only `observedGeneration` and `conditions`. */
export function commonStatus() {
  return {
    observedGeneration: optional(
      integer('The metadata.generation that this status is based on.', { min: 0, max: Number.MAX_SAFE_INTEGER }),
    ),
    conditions: optional(
      listBy(
        'type',
        conditionSchema,
        'Latest observations of the state of the resource. The Ready condition summarizes them.',
        { max: 32 },
      ),
    ),
    replicas: optional(integer('Number of non-terminating pods.', { min: 0, max: 10_000 })),
    readyReplicas: optional(integer('Number of ready pods.', { min: 0, max: 10_000 })),
    selector: optional(
      text('Label selector of the pods in string form, used by autoscalers through the scale subresource.', {
        min: 0,
        max: 1024,
      }),
    ),
    version: optional(text('Version that all pods are running. Unset while pods run different versions.', { max: 63 })),
  };
}
