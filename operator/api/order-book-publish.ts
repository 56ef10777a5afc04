import {
  choice,
  flag,
  integer,
  listOf,
  object,
  optional,
  quantity,
  type Rule,
  type Static,
  text,
  textLike,
} from './schema.ts';
import { objectName } from './shared-fields.ts';

// The schema of an OrderBook's `spec.publish`, which publishes trades to a message broker, and of `spec.history`.

const HOST = '[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?';
/** Matches 1 to 65535. The order book does not start with any other port. */
const PORT = '(6553[0-5]|655[0-2][0-9]|65[0-4][0-9]{2}|6[0-4][0-9]{3}|[1-5][0-9]{4}|[1-9][0-9]{0,3})';

const address = textLike('URL of a broker server, with scheme, host and optional port.', {
  max: 270,
  expression: `^(nats|tls|redis|rediss|kafka|kafkas)://${HOST}(:${PORT})?$`,
  message:
    'must be nats://, tls:// (NATS with TLS), redis://, rediss:// (Redis with TLS), kafka:// or kafkas:// (Kafka with TLS) with host and port, such as "tls://nats.brokers:4222"; put the user name and password in the credentials Secret',
});

/**
 * The Secret key that must hold the broker credentials. A user who can write an OrderBook can name any Secret in the
 * namespace and any host, so a Secret must opt in to this use by having this key. See
 * docs/development/decisions/0013-required-secret-keys.md.
 */
export const CREDENTIALS_KEY = 'sluice.dev_broker-credentials';
export const CA_KEY = 'ca.crt';

/**
 * Returns the schema of a Secret reference. A new reference may not set `key`, except as `alsoAllowed` permits. The field
 * stays in the schema so that the operator can reject a stored one, instead of silently reading another key.
 */
function secretOf(description: string, key: string, alsoAllowed: string) {
  return object(
    description,
    {
      secretName: objectName('Name of a Secret in the same namespace.'),
      key: optional(text(`Deprecated: omit this field and store the value in the Secret key ${key}.`, { max: 253 })),
    },
    {
      rules: [
        {
          rule: `!has(self.key)${alsoAllowed} || (oldSelf.hasValue() && oldSelf.value() == self)`,
          optionalOldSelf: true,
          message: `key is deprecated: omit it and store the value in the Secret key ${key}`,
        },
      ],
    },
  );
}

function subject(description: string) {
  return textLike(description, {
    max: 128,
    expression: '^[A-Za-z0-9_-]+(\\.[A-Za-z0-9_-]+)*$',
    message: 'must be words of letters, digits, "_" and "-" joined by ".", such as "trades.spot"',
  });
}

function size(description: string, options: { readonly default: string; readonly max: string }) {
  return quantity(description, { ...options, min: '1Mi', example: `"${options.default}"` });
}

// These rules must tolerate a missing `addresses`. The field is required, but the first CRD schema did not have it, and
// a rule that fails to evaluate on such a stored object would block every update of it, including the removal of its
// finalizer.
const rules: readonly Rule[] = [
  {
    rule: "!has(self.addresses) || (has(self.allowPlaintext) && self.allowPlaintext) || self.addresses.all(a, a.startsWith('tls://') || a.startsWith('rediss://') || a.startsWith('kafkas://')) || (oldSelf.hasValue() && oldSelf.value().addresses == self.addresses && has(oldSelf.value().allowPlaintext) == has(self.allowPlaintext))",
    optionalOldSelf: true,
    message:
      'addresses must begin with tls://, rediss:// or kafkas:// (TLS); set "allowPlaintext: true" to send trades and credentials unencrypted',
  },
  {
    rule: "!has(self.addresses) || self.type != 'JetStream' || self.addresses.all(a, a.startsWith('nats://')) || self.addresses.all(a, a.startsWith('tls://'))",
    message: 'type JetStream requires addresses that all begin with nats://, or all with tls:// (NATS with TLS)',
  },
  {
    rule: "!has(self.addresses) || self.type != 'Redis' || (self.addresses.size() == 1 && self.addresses[0].startsWith('redis'))",
    message: 'type Redis requires exactly one address, beginning with redis:// or rediss:// (Redis with TLS)',
  },
  {
    rule: "!has(self.addresses) || self.type != 'Kafka' || self.addresses.all(a, a.startsWith('kafka://')) || self.addresses.all(a, a.startsWith('kafkas://'))",
    message: 'type Kafka requires addresses that all begin with kafka://, or all with kafkas:// (Kafka with TLS)',
  },
  {
    rule: "!has(self.ca) || self.addresses.all(a, a.startsWith('tls://') || a.startsWith('rediss://') || a.startsWith('kafkas://'))",
    message:
      'ca requires addresses that begin with tls://, rediss:// or kafkas://: without TLS there is no certificate to verify',
  },
  {
    rule: "!has(self.clientCertificate) || (has(self.addresses) && self.addresses.all(a, a.startsWith('tls://') || a.startsWith('rediss://') || a.startsWith('kafkas://')))",
    message: 'clientCertificate requires addresses that begin with tls://, rediss:// or kafkas://',
  },
  {
    rule: "self.stream.replicas == 1 || self.type != 'Redis'",
    message: 'stream.replicas greater than 1 requires type JetStream or Kafka',
  },
  {
    rule: '!has(self.accountEvents) || self.accountEvents.subject != self.subject',
    message: 'accountEvents.subject must differ from subject',
  },
];

export const publish = object(
  'Publishes each trade exactly once to a message broker. Trades are buffered on disk while the broker is unavailable.',
  {
    type: choice(
      'Type of message broker: NATS JetStream, Redis Streams or Apache Kafka.',
      ['JetStream', 'Redis', 'Kafka'],
      {
        default: 'JetStream',
      },
    ),
    addresses: listOf(
      address,
      'URLs of the broker. JetStream and Kafka accept 1 to 9 servers of the same cluster; Redis accepts exactly one.',
      {
        min: 1,
        max: 9,
      },
    ),
    subject: subject(
      'NATS subject, Redis stream key or Kafka topic that trades are published to. Each order book must use a different one.',
    ),
    accountEvents: optional(
      object(
        'Also publishes every change to an order, with its account, to a second stream. The trade history and settlement systems consume it.',
        {
          subject: subject(
            'NATS subject, Redis stream key or Kafka topic for the account events. It must differ from that of the trades.',
          ),
        },
      ),
    ),
    credentials: optional(
      secretOf(
        `Secret that holds the broker credentials (a NATS credentials file, or user:password) in the key ${CREDENTIALS_KEY}. Kafka uses them for SCRAM. If unset, the order book connects without credentials.`,
        CREDENTIALS_KEY,
        '',
      ),
    ),
    ca: optional(
      secretOf(
        `Secret that holds PEM-encoded CA certificates in the key ${CA_KEY}. They are used instead of the system trust store to verify the broker.`,
        CA_KEY,
        ` || self.key == '${CA_KEY}'`,
      ),
    ),
    clientCertificate: optional(
      object(
        'Client certificate for a broker that requires mutual TLS. An updated certificate is used for the next connection, without a restart.',
        {
          secretName: objectName(
            'Name of a Secret in the same namespace with the keys tls.crt and tls.key. The Secret must also have the key sluice.dev_broker-client-certificate, with any value, to allow this use.',
          ),
        },
      ),
    ),
    allowPlaintext: optional(
      flag(
        'Allows nats://, redis:// and kafka:// addresses, which do not use TLS. Trades and credentials are then sent unencrypted.',
      ),
    ),
    stream: object(
      'Settings of each stream that the order book creates on the broker. An existing stream is not modified.',
      {
        replicas: integer('Number of replicas of the JetStream stream or Kafka topic, 1 to 5.', {
          min: 1,
          max: 5,
          default: 1,
        }),
        size: size(
          'Maximum size of the stream, as a Kubernetes quantity. When the stream is full, the oldest trades are discarded.',
          { default: '1Gi', max: '900Gi' },
        ),
      },
      { default: {} },
    ),
    outboxSize: size(
      'Maximum size of the outbox, the on-disk buffer of trades and account events that the broker has not acknowledged, as a Kubernetes quantity. Must be at most half of spec.storage.size. New orders are rejected while the outbox is full.',
      { default: '256Mi', max: '900Gi' },
    ),
  },
  { rules },
);

export type Publish = Static<typeof publish>;

export const history = object(
  'Serves the routes of a trade history under the address of the order book, which forwards the requests with their tokens.',
  {
    url: textLike('URL of the history, without a path.', {
      max: 270,
      expression: `^https?://${HOST}(:${PORT})?$`,
      message: 'must be http:// or https:// with a host and an optional port, such as "https://history:8080"',
    }),
    caBundle: optional(
      text('PEM-encoded CA certificates that verify the history instead of the system trust store.', { max: 32_768 }),
    ),
    allowPlaintext: optional(flag('Allows an http:// URL. Tokens and account data are then sent unencrypted.')),
  },
  {
    rules: [
      {
        rule: "self.url.startsWith('https://') || (has(self.allowPlaintext) && self.allowPlaintext)",
        message: 'url must begin with https://; set "allowPlaintext: true" to send tokens and account data unencrypted',
      },
    ],
  },
);
