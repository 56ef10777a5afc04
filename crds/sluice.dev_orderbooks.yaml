# Generated from operator/api by `make generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: orderbooks.sluice.dev
spec:
  group: sluice.dev
  names:
    kind: OrderBook
    listKind: OrderBookList
    plural: orderbooks
    singular: orderbook
    shortNames:
      - ob
    categories:
      - sluice
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: "A price-time-priority matching engine run as a managed database: journal before acknowledgement."
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: sluice.dev/v1alpha1.
            kind:
              type: string
              description: OrderBook.
            metadata:
              type: object
            spec:
              type: object
              description: What is traded and how the data is kept.
              required:
                - symbols
              properties:
                symbols:
                  type: array
                  description: Symbols of the book, 1 to 256; more may be added, none removed.
                  minItems: 1
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: One thing that is traded.
                    required:
                      - name
                      - tickSize
                      - lotSize
                    properties:
                      name:
                        type: string
                        description: Name of the symbol, unique in the list.
                        minLength: 1
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Z0-9]+([._-][A-Z0-9]+)*$')
                            message: must be upper-case letters and digits, with "-", "." or "_" between them, such as "BTC-EUR"
                      tickSize:
                        type: string
                        description: Smallest step of a price, a positive decimal string; it may not change later.
                        minLength: 1
                        maxLength: 19
                        x-kubernetes-validations:
                          - rule: self.matches('^(0|[1-9][0-9]{0,8})(\\.[0-9]{1,9})?$')
                            message: must be a positive decimal number in quotes with at most 9 digits on each side of the point, such as "0.01"
                          - rule: self.matches('[1-9]')
                            message: must be greater than zero, such as "0.01"
                          - rule: self == oldSelf
                            message: "may not change: resting orders and the journal hold prices in the old ticks"
                            reason: FieldValueForbidden
                      lotSize:
                        type: string
                        description: Smallest step of a quantity, a positive decimal string; it may not change later.
                        minLength: 1
                        maxLength: 19
                        x-kubernetes-validations:
                          - rule: self.matches('^(0|[1-9][0-9]{0,8})(\\.[0-9]{1,9})?$')
                            message: must be a positive decimal number in quotes with at most 9 digits on each side of the point, such as "0.01"
                          - rule: self.matches('[1-9]')
                            message: must be greater than zero, such as "0.01"
                          - rule: self == oldSelf
                            message: "may not change: resting orders and the journal hold quantities in the old lots"
                            reason: FieldValueForbidden
                      risk:
                        type: object
                        description: Limits of each account in this symbol; absent ones do not limit.
                        properties:
                          maxQuantity:
                            type: string
                            description: Quantity of one order.
                            minLength: 1
                            maxLength: 37
                            x-kubernetes-validations:
                              - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; leave it out for no limit
                          maxNotional:
                            type: string
                            description: Price times quantity of one order.
                            minLength: 1
                            maxLength: 37
                            x-kubernetes-validations:
                              - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; leave it out for no limit
                          maxOpenNotional:
                            type: string
                            description: Price times quantity of all open orders of the account in the symbol.
                            minLength: 1
                            maxLength: 37
                            x-kubernetes-validations:
                              - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; leave it out for no limit
                          maxPriceDistance:
                            type: string
                            description: How far a buy may be above the last price, and a sell below it, such as "5%".
                            minLength: 1
                            maxLength: 8
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9]{1,4}(\\.[0-9]{1,2})?%$')
                                message: must be a percentage in quotes with at most two digits after the point, such as "5%" or "2.5%"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; leave it out for no limit
                  x-kubernetes-validations:
                    - rule: oldSelf.all(o, self.exists(n, n.name == o.name))
                      message: "a symbol may not be removed: the journal holds its orders and trades"
                      reason: FieldValueForbidden
                    - rule: self.map(a, a.name.replace('-', '').replace('.', '').replace('_', '')).all(n, self.exists_one(b,
                        b.name.replace('-', '').replace('.', '').replace('_', '') == n))
                      message: 'two symbols may not differ in "-", "." and "_" alone: Binance-shaped clients leave these out'
                version:
                  type: string
                  description: "Version of the program in the pods; it must be in the image catalogue of the operator. Default: 1.0.0."
                  minLength: 1
                  maxLength: 32
                  default: 1.0.0
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?$')
                      message: must be a version such as "1.0.0" or "1.1.0-rc.1"
                replicas:
                  type: integer
                  description: "Number of members, 1 to 9 and odd. A majority of them, or of the five that vote, has each order on disk
                    before it is answered. Default: 1."
                  minimum: 1
                  maximum: 9
                  format: int32
                  default: 1
                journal:
                  type: object
                  description: The log that holds every command before it is acknowledged.
                  default:
                    fsync: EveryBatch
                  properties:
                    type:
                      type: string
                      description: "File is on the volume of the one member; Replicated is on disk at a majority of the members. Absent: by
                        replicas."
                      enum:
                        - File
                        - Replicated
                    fsync:
                      type: string
                      description: "When the journal is forced to disk: after every batch, before its acknowledgements. Default: EveryBatch."
                      enum:
                        - EveryBatch
                      default: EveryBatch
                    snapshotEvery:
                      type: integer
                      description: "A start replays at most about so many commands, 1000 to 1000000000; absent: the program decides."
                      minimum: 1000
                      maximum: 1000000000
                      format: int32
                storage:
                  type: object
                  description: The volume of each member.
                  default:
                    size: 1Gi
                  properties:
                    size:
                      type: string
                      description: "Size of the volume as a Kubernetes quantity, 100Mi to 64Ti; it may grow, never shrink. Default: 1Gi."
                      minLength: 1
                      maxLength: 20
                      default: 1Gi
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('100Mi')) >= 0 && quantity(self).compareTo(quantity('64Ti'))
                            <= 0
                          message: must be a Kubernetes quantity from "100Mi" to "64Ti", such as "10Gi"
                        - rule: "!isQuantity(self) || !isQuantity(oldSelf) || quantity(self).compareTo(quantity(oldSelf)) >= 0"
                          message: "may not shrink: a volume can only grow"
                          reason: FieldValueForbidden
                    storageClassName:
                      type: string
                      description: "StorageClass of the volume; absent: the default of the cluster."
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) ||
                        self.storageClassName == oldSelf.storageClassName)
                      message: "storageClassName may not change: the data would stay on the old volume"
                      reason: FieldValueForbidden
                limits:
                  type: object
                  description: What accounts may do, each and together.
                  default:
                    maxOrdersPerAccount: 10000
                    ordersPerSecondPerAccount: 1000
                    maxOpenOrders: 250000
                    maxPending: 10000
                  properties:
                    maxOrdersPerAccount:
                      type: integer
                      description: "Open orders of one account, 1 to 1000000. Default: 10000."
                      minimum: 1
                      maximum: 1000000
                      format: int32
                      default: 10000
                    ordersPerSecondPerAccount:
                      type: integer
                      description: "Commands of one account per second, 1 to 1000000. Default: 1000."
                      minimum: 1
                      maximum: 1000000
                      format: int32
                      default: 1000
                    maxOpenOrders:
                      type: integer
                      description: "Open orders of all accounts together, 1 to 10000000; the memory that the pod may use grows with it.
                        Default: 250000."
                      minimum: 1
                      maximum: 10000000
                      format: int32
                      default: 250000
                    maxPending:
                      type: integer
                      description: "Commands that may wait for the disk, 1 to 1000000. Default: 10000."
                      minimum: 1
                      maximum: 1000000
                      format: int32
                      default: 10000
                cpu:
                  type: string
                  description: "Processors that a member is promised, and its log as much again, as a Kubernetes quantity, 10m to 64;
                    absent: 50m. They take more when there is some."
                  minLength: 1
                  maxLength: 20
                  x-kubernetes-validations:
                    - rule: isQuantity(self) && quantity(self).compareTo(quantity('10m')) >= 0 && quantity(self).compareTo(quantity('64')) <=
                        0
                      message: must be a Kubernetes quantity from "10m" to "64", such as "500m" or "2"
                accounts:
                  type: array
                  description: Accounts with limits of their own, at most 1000.
                  minItems: 0
                  maxItems: 1000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: Limits of one account, instead of those of all.
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        description: "The account: sub of its tokens, or what it calls itself where no token is asked."
                        minLength: 1
                        maxLength: 256
                        x-kubernetes-validations:
                          - rule: self.matches('^[!-~]+$')
                            message: must be the name of an account, 1 to 256 visible ASCII characters
                      maxOrders:
                        type: integer
                        description: Open orders, 1 to 1000000.
                        minimum: 1
                        maximum: 1000000
                        format: int32
                      ordersPerSecond:
                        type: integer
                        description: Commands per second, 1 to 1000000.
                        minimum: 1
                        maximum: 1000000
                        format: int32
                      risk:
                        type: array
                        description: Limits in single symbols, at most 64.
                        minItems: 0
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - symbol
                        items:
                          type: object
                          description: Limits in one symbol, instead of those of the symbol.
                          required:
                            - symbol
                          properties:
                            symbol:
                              type: string
                              description: Name of a symbol of this book.
                              minLength: 1
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: self.matches('^[A-Z0-9]+([._-][A-Z0-9]+)*$')
                                  message: must be upper-case letters and digits, with "-", "." or "_" between them, such as "BTC-EUR"
                            maxQuantity:
                              type: string
                              description: Quantity of one order.
                              minLength: 1
                              maxLength: 37
                              x-kubernetes-validations:
                                - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                  message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; leave it out for no limit
                            maxNotional:
                              type: string
                              description: Price times quantity of one order.
                              minLength: 1
                              maxLength: 37
                              x-kubernetes-validations:
                                - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                  message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; leave it out for no limit
                            maxOpenNotional:
                              type: string
                              description: Price times quantity of all open orders of the account in the symbol.
                              minLength: 1
                              maxLength: 37
                              x-kubernetes-validations:
                                - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                  message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; leave it out for no limit
                            maxPriceDistance:
                              type: string
                              description: How far a buy may be above the last price, and a sell below it, such as "5%".
                              minLength: 1
                              maxLength: 8
                              x-kubernetes-validations:
                                - rule: self.matches('^[0-9]{1,4}(\\.[0-9]{1,2})?%$')
                                  message: must be a percentage in quotes with at most two digits after the point, such as "5%" or "2.5%"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; leave it out for no limit
                binary:
                  type: object
                  description: The binary port, for clients that send more than HTTP can carry.
                  properties:
                    port:
                      type: integer
                      description: "Port of the Service, 1 to 65535. Default: 8090."
                      minimum: 1
                      maximum: 65535
                      format: int32
                      default: 8090
                      x-kubernetes-validations:
                        - rule: self != 8080
                          message: "must not be 8080: that is the HTTP port of the Service"
                publish:
                  type: object
                  description: Where trades are published, each exactly once. They wait on the volume while the broker is away.
                  required:
                    - addresses
                    - subject
                  properties:
                    type:
                      type: string
                      description: "Kind of message broker. Default: JetStream."
                      enum:
                        - JetStream
                        - Redis
                      default: JetStream
                    addresses:
                      type: array
                      description: Servers of the broker, 1 to 9; several are those of one NATS cluster.
                      minItems: 1
                      maxItems: 9
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        description: "Address of a server: scheme, host and port."
                        minLength: 1
                        maxLength: 270
                        x-kubernetes-validations:
                          - rule: self.matches('^(nats|tls|redis|rediss)://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:(6553[0-5]|655[0-2][0-9]|65[0-4][0-9]{2}|6[0-4][0-9]{3}|[1-5][0-9]{4}|[1-9][0-9]{0,3}))?$')
                            message: must be nats://, tls:// (NATS with TLS), redis:// or rediss:// (Redis with TLS) with host and port, such as
                              "tls://nats.brokers:4222"; a user and password belong into credentials
                    subject:
                      type: string
                      description: Subject of NATS or key of Redis that trades are published to; each book needs its own.
                      minLength: 1
                      maxLength: 128
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9_-]+(\\.[A-Za-z0-9_-]+)*$')
                          message: must be words of letters, digits, "_" and "-" joined by ".", such as "trades.spot"
                    credentials:
                      type: object
                      description: "NATS credentials, or user:password, under the key sluice.dev_broker-credentials of a Secret; absent: the
                        broker asks for none."
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Secret in the same namespace.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                        key:
                          type: string
                          description: "Of the version before. Leave it out: the key is sluice.dev_broker-credentials."
                          minLength: 1
                          maxLength: 253
                      x-kubernetes-validations:
                        - rule: "!has(self.key) || (oldSelf.hasValue() && oldSelf.value() == self)"
                          optionalOldSelf: true
                          message: "leave key out: the Secret lends what it holds under the key sluice.dev_broker-credentials, and nothing else"
                          reason: FieldValueForbidden
                    ca:
                      type: object
                      description: Certificates (PEM) to trust instead of the system’s, under the key ca.crt of a Secret.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Secret in the same namespace.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                        key:
                          type: string
                          description: "Of the version before. Leave it out: the key is ca.crt."
                          minLength: 1
                          maxLength: 253
                      x-kubernetes-validations:
                        - rule: "!has(self.key) || self.key == 'ca.crt' || (oldSelf.hasValue() && oldSelf.value() == self)"
                          optionalOldSelf: true
                          message: "leave key out: the Secret lends what it holds under the key ca.crt, and nothing else"
                          reason: FieldValueForbidden
                    allowPlaintext:
                      type: boolean
                      description: "Speak without TLS where an address has nats:// or redis://: trades and credentials are sent in clear."
                    stream:
                      type: object
                      description: The stream that the book makes where there is none.
                      default:
                        replicas: 1
                        size: 1Gi
                      properties:
                        replicas:
                          type: integer
                          description: "Copies in a NATS cluster, 1 to 5. Default: 1."
                          minimum: 1
                          maximum: 5
                          format: int32
                          default: 1
                        size:
                          type: string
                          description: "What it keeps, oldest trades first to go. Default: 1Gi."
                          minLength: 1
                          maxLength: 20
                          default: 1Gi
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('900Gi'))
                                <= 0
                              message: must be a Kubernetes quantity from "1Mi" to "900Gi", such as "1Gi"
                    outboxSize:
                      type: string
                      description: "Trades on the volume that may wait for the broker, at most half of storage.size; beyond it new orders are
                        rejected. Default: 256Mi."
                      minLength: 1
                      maxLength: 20
                      default: 256Mi
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('900Gi'))
                            <= 0
                          message: must be a Kubernetes quantity from "1Mi" to "900Gi", such as "256Mi"
                  x-kubernetes-validations:
                    - rule: "!has(self.addresses) || (has(self.allowPlaintext) && self.allowPlaintext) || self.addresses.all(a,
                        a.startsWith('tls://') || a.startsWith('rediss://')) || (oldSelf.hasValue() &&
                        oldSelf.value().addresses == self.addresses && has(oldSelf.value().allowPlaintext) ==
                        has(self.allowPlaintext))"
                      optionalOldSelf: true
                      message: 'addresses must begin with tls:// or rediss:// (with TLS); "allowPlaintext: true" sends trades and credentials
                        in clear'
                      reason: FieldValueForbidden
                    - rule: "!has(self.addresses) || self.type != 'JetStream' || self.addresses.all(a, a.startsWith('nats://')) ||
                        self.addresses.all(a, a.startsWith('tls://'))"
                      message: type JetStream needs addresses that all begin with nats://, or all with tls:// (NATS with TLS)
                    - rule: "!has(self.addresses) || self.type != 'Redis' || (self.addresses.size() == 1 &&
                        self.addresses[0].startsWith('redis'))"
                      message: type Redis needs one address, with redis:// or rediss:// (Redis with TLS)
                    - rule: "!has(self.ca) || self.addresses.all(a, a.startsWith('tls://') || a.startsWith('rediss://'))"
                      message: "ca needs addresses with tls:// or rediss://: without TLS there is no certificate to check"
                    - rule: self.stream.replicas == 1 || self.type == 'JetStream'
                      message: stream.replicas above 1 needs type JetStream
                auth:
                  type: object
                  description: "Who may call the service: callers with a token, or anybody. Required in a new resource."
                  properties:
                    jwt:
                      type: object
                      description: Requests must carry a JSON Web Token with iss, aud, sub and exp, signed by one of the issuer’s keys.
                      required:
                        - issuer
                        - audience
                      properties:
                        issuer:
                          type: string
                          description: Required value of the iss claim.
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: self.matches('^[!-~]+$')
                              message: must be the iss value of your tokens, without spaces, such as "https://issuer.example"
                        audience:
                          type: string
                          description: Required value of the aud claim; give each resource its own.
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: self.matches('^[!-~]+$')
                              message: must be the aud value of your tokens, without spaces, such as "invoices.shop"
                        jwksURL:
                          type: string
                          description: "Where the issuer publishes its public keys; https, or http to a Service of this cluster. Absent, and no
                            jwks: where the issuer says (OpenID Connect Discovery)."
                          minLength: 1
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^(https://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[!-~]*)?|http://[a-z0-9-]+\\.[a-z0-9-]+\\.svc(\\.cluster\\.local)?(:[0-9]{1,5})?(/[!-~]*)?)$')
                              message: must be an https:// URL, or an http:// URL of a Service in this cluster such as "http://issuer.auth.svc/jwks"
                        jwks:
                          type: object
                          description: The public keys themselves, for an issuer that publishes none.
                          required:
                            - keys
                          properties:
                            keys:
                              type: array
                              description: Public keys, at most 16.
                              minItems: 1
                              maxItems: 16
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys:
                                - kid
                              items:
                                type: object
                                description: One public key (RFC 7517).
                                required:
                                  - kty
                                  - kid
                                properties:
                                  kty:
                                    type: string
                                    description: Key type.
                                    enum:
                                      - RSA
                                      - EC
                                      - OKP
                                  kid:
                                    type: string
                                    description: Key id that tokens name in their header.
                                    minLength: 1
                                    maxLength: 256
                                  alg:
                                    type: string
                                    description: "Algorithm the key is for; absent: any that its type allows."
                                    enum:
                                      - RS256
                                      - RS384
                                      - RS512
                                      - PS256
                                      - PS384
                                      - PS512
                                      - ES256
                                      - ES384
                                      - EdDSA
                                  use:
                                    type: string
                                    description: Purpose of the key.
                                    enum:
                                      - sig
                                  "n":
                                    type: string
                                    description: Modulus of an RSA key.
                                    minLength: 1
                                    maxLength: 2048
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[A-Za-z0-9_-]+$')
                                        message: must be base64url text without padding
                                  e:
                                    type: string
                                    description: Exponent of an RSA key.
                                    minLength: 1
                                    maxLength: 16
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[A-Za-z0-9_-]+$')
                                        message: must be base64url text without padding
                                  crv:
                                    type: string
                                    description: Curve of an EC or OKP key.
                                    enum:
                                      - P-256
                                      - P-384
                                      - Ed25519
                                  x:
                                    type: string
                                    description: First coordinate of an EC key, or the OKP key.
                                    minLength: 1
                                    maxLength: 128
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[A-Za-z0-9_-]+$')
                                        message: must be base64url text without padding
                                  "y":
                                    type: string
                                    description: Second coordinate of an EC key.
                                    minLength: 1
                                    maxLength: 128
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[A-Za-z0-9_-]+$')
                                        message: must be base64url text without padding
                                x-kubernetes-validations:
                                  - rule: self.kty != 'RSA' || (has(self.n) && has(self.e))
                                    message: a key with kty RSA must have n and e
                                  - rule: self.kty != 'EC' || (has(self.crv) && self.crv != 'Ed25519' && has(self.x) && has(self.y))
                                    message: a key with kty EC must have crv P-256 or P-384, and x and y
                                  - rule: self.kty != 'OKP' || (has(self.crv) && self.crv == 'Ed25519' && has(self.x))
                                    message: a key with kty OKP must have crv Ed25519, and x
                        revoked:
                          type: object
                          description: Tokens that get 401 although they have not expired. A change replaces the pods.
                          properties:
                            ids:
                              type: array
                              description: Single tokens, at most 256.
                              minItems: 0
                              maxItems: 256
                              x-kubernetes-list-type: atomic
                              items:
                                type: string
                                description: The jti claim of a token.
                                minLength: 1
                                maxLength: 128
                            issuedBefore:
                              type: string
                              description: All tokens whose iat claim is earlier, or missing.
                              format: date-time
                      x-kubernetes-validations:
                        - rule: "!has(self.jwksURL) || !has(self.jwks)"
                          message: "may have only one of jwksURL and jwks: where the keys are published, or the keys themselves"
                        - rule: has(self.jwksURL) || has(self.jwks) || self.issuer.startsWith('https://')
                          message: must have jwksURL or jwks, or an https:// URL as issuer, which is then asked for its keys
                    allowAnonymous:
                      type: boolean
                      description: "Callers are asked for no token: whoever reaches the Service may do all that it does."
                  x-kubernetes-validations:
                    - rule: has(self.jwt) != (has(self.allowAnonymous) && self.allowAnonymous)
                      message: 'must have exactly one of jwt and "allowAnonymous: true": callers with a token, or anybody'
                tls:
                  type: object
                  description: "TLS on all listeners for clients: HTTP, WebSocket and binary. Absent: they speak without it."
                  required:
                    - secretName
                  properties:
                    secretName:
                      type: string
                      description: "Secret of type kubernetes.io/tls in the same namespace: keys tls.crt and tls.key. A change of it is used
                        without a restart."
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                networkPolicy:
                  type: object
                  description: Which pods reach the pods of this resource, where the network of the cluster enforces NetworkPolicies.
                  properties:
                    mode:
                      type: string
                      description: 'Managed: the operator makes a NetworkPolicy. It opens client ports to pods of the namespace with the label
                        client.sluice.dev/<name>: "true" and to clients, the metrics port to pods of any namespace with
                        metrics.sluice.dev/scraper: "true", peer ports to the pods themselves. Disabled: it makes none.
                        Absent: Managed, but a resource of a version that made none stays open until this says what it
                        shall be.'
                      enum:
                        - Managed
                        - Disabled
                    clients:
                      type: array
                      description: "More clients, 16 at most. For what these cannot say, make a NetworkPolicy of your own: policies add up."
                      minItems: 0
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: "Pods that reach the client ports: of this namespace by podSelector, of other ones by namespaceSelector."
                        properties:
                          namespaceSelector:
                            type: object
                            description: Namespaces with all of these labels; {} selects all.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels and their values.
                                maxProperties: 16
                                additionalProperties:
                                  type: string
                                  maxLength: 4096
                              matchExpressions:
                                type: array
                                description: Requirements, all of which must hold.
                                minItems: 0
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  description: One requirement on the labels.
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: Name of the label.
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      type: string
                                      description: How values are used.
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Values, for In and NotIn.
                                      minItems: 0
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                        description: A value.
                                        minLength: 0
                                        maxLength: 63
                          podSelector:
                            type: object
                            description: Pods with all of these labels; {} selects all.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels and their values.
                                maxProperties: 16
                                additionalProperties:
                                  type: string
                                  maxLength: 4096
                              matchExpressions:
                                type: array
                                description: Requirements, all of which must hold.
                                minItems: 0
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  description: One requirement on the labels.
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: Name of the label.
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      type: string
                                      description: How values are used.
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Values, for In and NotIn.
                                      minItems: 0
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                        description: A value.
                                        minLength: 0
                                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: has(self.namespaceSelector) || has(self.podSelector)
                            message: must have namespaceSelector, podSelector or both
                deletionPolicy:
                  type: string
                  description: "What deleting this resource does to its volumes: Retain keeps them, Delete destroys all orders and trades.
                    Default: Retain."
                  enum:
                    - Retain
                    - Delete
                  default: Retain
                spread:
                  type: object
                  description: "Members must be spread evenly over parts of the cluster, and wait where they cannot. Absent: over regions,
                    zones and nodes, as far as there is room."
                  properties:
                    topologyKey:
                      type: string
                      description: "Node label whose values tell the parts apart. Default: topology.kubernetes.io/zone."
                      minLength: 1
                      maxLength: 317
                      default: topology.kubernetes.io/zone
                      x-kubernetes-validations:
                        - rule: self.matches('^([a-z0-9.-]+/)?[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$')
                          message: must be a node label such as "topology.kubernetes.io/region"
                backup:
                  type: object
                  description: Every command goes to the backups within seconds, with snapshots of the book on a schedule.
                  required:
                    - schedule
                    - target
                  properties:
                    schedule:
                      type: string
                      description: When to take snapshots, five cron fields in UTC.
                      minLength: 1
                      maxLength: 128
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9*/,-]+( [0-9A-Za-z*/,-]+){4}$')
                          message: must be five cron fields, such as "0 * * * *" for every hour
                    target:
                      type: object
                      description: Where backups are kept.
                      properties:
                        s3:
                          type: object
                          description: Bucket of an S3-compatible object store.
                          required:
                            - bucket
                            - secretName
                          properties:
                            bucket:
                              type: string
                              description: Name of the bucket.
                              minLength: 3
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9][a-z0-9.-]*[a-z0-9]$')
                                  message: 'must be a bucket name: 3 to 63 lower-case letters, digits, "." and "-"'
                            prefix:
                              type: string
                              description: Prefix of all keys.
                              minLength: 0
                              maxLength: 256
                              default: ""
                            endpoint:
                              type: string
                              description: Address of the store where it is not AWS.
                              minLength: 1
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$')
                                  message: must be a URL of scheme, host and port only, such as "https://minio.example:9000"
                            secretName:
                              type: string
                              description: Secret in the same namespace with the keys sluice.dev_backup-access-key-id and
                                sluice.dev_backup-secret-access-key, and where the store needs it ca.crt.
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                        volume:
                          type: object
                          description: A volume of this cluster.
                          required:
                            - claimName
                          properties:
                            claimName:
                              type: string
                              description: PersistentVolumeClaim in the same namespace.
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                      x-kubernetes-validations:
                        - rule: has(self.s3) != has(self.volume)
                          message: must have exactly one of s3 and volume
                    encryption:
                      type: object
                      description: Backups are encrypted before they leave the pod, with AES-256-GCM.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: "Secret in the same namespace with at least 32 random characters under the key
                            sluice.dev_backup-encryption-key. Keep a copy: nobody reads the backups without it."
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                    retentionDays:
                      type: integer
                      description: "For so long the book can be restored to any moment, 1 to 3650 days. Default: 30."
                      minimum: 1
                      maximum: 3650
                      format: int32
                      default: 30
                    verify:
                      type: boolean
                      description: "Restore every snapshot, and the commands before it, and compare with the book. Default: true."
                      default: true
                  x-kubernetes-validations:
                    - rule: "!has(self.target) || !has(self.target.s3) || !has(self.target.s3.endpoint) ||
                        self.target.s3.endpoint.startsWith('https://') || has(self.encryption)"
                      message: "over http:// backups travel in clear: use an endpoint with https://, or add encryption"
                channel:
                  type: string
                  description: Run the newest version in the catalogue of the operator instead of spec.version; fast has those that are
                    still tried, such as 1.1.0-rc.1.
                  enum:
                    - stable
                    - fast
                maintenance:
                  type: object
                  description: When upgrades by channel may happen.
                  required:
                    - windows
                  properties:
                    windows:
                      type: array
                      description: Windows, at most 14.
                      minItems: 1
                      maxItems: 14
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: One window.
                        required:
                          - startTime
                        properties:
                          days:
                            type: array
                            description: "Days on which it opens; empty: every day."
                            minItems: 0
                            maxItems: 7
                            x-kubernetes-list-type: atomic
                            default: []
                            items:
                              type: string
                              description: Day of the week.
                              enum:
                                - Mon
                                - Tue
                                - Wed
                                - Thu
                                - Fri
                                - Sat
                                - Sun
                          startTime:
                            type: string
                            description: When it opens, hh:mm in timeZone.
                            minLength: 1
                            maxLength: 5
                            x-kubernetes-validations:
                              - rule: self.matches('^([01][0-9]|2[0-3]):[0-5][0-9]$')
                                message: must be a time of day from "00:00" to "23:59"
                          durationSeconds:
                            type: integer
                            description: "How long it stays open, 300 to 86400 seconds. Default: 7200."
                            minimum: 300
                            maximum: 86400
                            format: int32
                            default: 7200
                          timeZone:
                            type: string
                            description: 'IANA time zone, such as "Europe/Amsterdam". Default: UTC.'
                            minLength: 1
                            maxLength: 64
                            default: UTC
                upgrade:
                  type: string
                  description: "When a newer version of the channel is taken: at once, in a maintenance window, or never. Absent: InWindow
                    with maintenance, else Immediately."
                  enum:
                    - Immediately
                    - InWindow
                    - Never
                bootstrap:
                  type: object
                  description: How a new book gets its first data.
                  required:
                    - recovery
                  properties:
                    recovery:
                      type: object
                      description: Start from the backups of another book, or of an earlier one of this name.
                      required:
                        - orderBookName
                      properties:
                        orderBookName:
                          type: string
                          description: OrderBook whose backups are read; it need not exist any more.
                          minLength: 1
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                              message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                        namespace:
                          type: string
                          description: "Namespace that it was in; absent: this one."
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                              message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                        target:
                          type: object
                          description: Where backups are kept.
                          properties:
                            s3:
                              type: object
                              description: Bucket of an S3-compatible object store.
                              required:
                                - bucket
                                - secretName
                              properties:
                                bucket:
                                  type: string
                                  description: Name of the bucket.
                                  minLength: 3
                                  maxLength: 63
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9][a-z0-9.-]*[a-z0-9]$')
                                      message: 'must be a bucket name: 3 to 63 lower-case letters, digits, "." and "-"'
                                prefix:
                                  type: string
                                  description: Prefix of all keys.
                                  minLength: 0
                                  maxLength: 256
                                  default: ""
                                endpoint:
                                  type: string
                                  description: Address of the store where it is not AWS.
                                  minLength: 1
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$')
                                      message: must be a URL of scheme, host and port only, such as "https://minio.example:9000"
                                secretName:
                                  type: string
                                  description: Secret in the same namespace with the keys sluice.dev_backup-access-key-id and
                                    sluice.dev_backup-secret-access-key, and where the store needs it ca.crt.
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                        digit'
                            volume:
                              type: object
                              description: A volume of this cluster.
                              required:
                                - claimName
                              properties:
                                claimName:
                                  type: string
                                  description: PersistentVolumeClaim in the same namespace.
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                        digit'
                          x-kubernetes-validations:
                            - rule: has(self.s3) != has(self.volume)
                              message: must have exactly one of s3 and volume
                        encryption:
                          type: object
                          description: Backups are encrypted before they leave the pod, with AES-256-GCM.
                          required:
                            - secretName
                          properties:
                            secretName:
                              type: string
                              description: "Secret in the same namespace with at least 32 random characters under the key
                                sluice.dev_backup-encryption-key. Keep a copy: nobody reads the backups without it."
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                        toSequence:
                          type: string
                          description: "Last command to restore, a 64-bit decimal string; absent: the newest."
                          minLength: 1
                          maxLength: 20
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9]+$')
                              message: must be a whole number in quotes
                        toTime:
                          type: string
                          description: "Restore to this time; absent: the newest."
                          format: date-time
                      x-kubernetes-validations:
                        - rule: has(self.target) || !has(self.namespace) && !has(self.encryption)
                          message: "needs target with namespace or encryption: without it the OrderBook of that name in this namespace says where
                            its backups are"
                        - rule: "!has(self.target) || !has(self.target.s3) || !has(self.target.s3.endpoint) ||
                            self.target.s3.endpoint.startsWith('https://') || has(self.encryption)"
                          message: "over http:// backups travel in clear: use an endpoint with https://, or add encryption"
                        - rule: "!(has(self.toSequence) && has(self.toTime))"
                          message: may have at most one of toSequence and toTime
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: "may not change: it is read once, when the book is made"
                      reason: FieldValueForbidden
                hibernation:
                  type: object
                  description: Stop the pods of an idle book and keep its data, until the annotation sluice.dev/wake has a newer time.
                  required:
                    - afterIdleSeconds
                  properties:
                    afterIdleSeconds:
                      type: integer
                      description: Without a command for so long means idle, 60 to 31536000 seconds.
                      minimum: 60
                      maximum: 31536000
                      format: int32
              x-kubernetes-validations:
                - rule: has(self.auth) || (oldSelf.hasValue() && !has(oldSelf.value().auth))
                  message: 'say who may call: "auth: {jwt: {issuer: …, audience: …, jwksURL: …}}" for callers with a token, or "auth:
                    {allowAnonymous: true}" for anybody who reaches the Service'
                  optionalOldSelf: true
                  fieldPath: .auth
                  reason: FieldValueRequired
                - rule: self.replicas == 1 || !has(self.journal.type) || self.journal.type != 'File'
                  message: "journal.type File requires replicas 1: with more members use journal.type Replicated, or leave it out"
                - rule: has(self.channel) || !has(self.maintenance) && !has(self.upgrade)
                  message: "maintenance and upgrade need channel: without it, a version is taken when you write it"
                - rule: "!has(self.upgrade) || self.upgrade != 'InWindow' || has(self.maintenance)"
                  message: upgrade InWindow needs maintenance.windows
                - rule: "!has(self.bootstrap) || has(oldSelf.bootstrap)"
                  message: "bootstrap may not be added later: it is read once, when the book is made"
                  reason: FieldValueForbidden
                - rule: "!has(self.backup) || !has(self.journal.type) || self.journal.type != 'File'"
                  message: backup needs journal.type Replicated, also with one member; or leave it out
                - rule: self.replicas % 2 == 1
                  message: "replicas must be odd: with one member more than that, no more of them may fail"
                - rule: "!has(self.spread) || self.replicas > 1"
                  message: spread needs replicas of at least 2
                - rule: "!has(self.publish) || !isQuantity(self.publish.outboxSize) || !isQuantity(self.storage.size) ||
                    quantity(self.publish.outboxSize).add(quantity(self.publish.outboxSize)).compareTo(quantity(self.st\
                    orage.size)) <= 0"
                  message: "publish.outboxSize must be at most half of storage.size: the journal is on the same volume"
            status:
              type: object
              description: What the operator last observed.
              properties:
                observedGeneration:
                  type: integer
                  description: Generation of the spec that this status was computed from.
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                conditions:
                  type: array
                  description: What is true about the resource now; Ready sums it up.
                  minItems: 0
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    description: One observation about the resource.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                        description: Name of the condition, CamelCase.
                        minLength: 1
                        maxLength: 316
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                            message: must be CamelCase
                      status:
                        type: string
                        description: Whether it holds.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        description: Why, in one CamelCase word for programs.
                        minLength: 1
                        maxLength: 1024
                      message:
                        type: string
                        description: Why, in a sentence for people.
                        minLength: 0
                        maxLength: 32768
                      lastTransitionTime:
                        type: string
                        description: When status last changed.
                        format: date-time
                      observedGeneration:
                        type: integer
                        description: Generation of the spec that this was computed from.
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                replicas:
                  type: integer
                  description: Pods that exist and are not being deleted.
                  minimum: 0
                  maximum: 10000
                  format: int32
                readyReplicas:
                  type: integer
                  description: Pods that are ready to serve.
                  minimum: 0
                  maximum: 10000
                  format: int32
                selector:
                  type: string
                  description: Label selector of the pods, for autoscalers.
                  minLength: 0
                  maxLength: 1024
                version:
                  type: string
                  description: Version that all pods run; absent while they differ.
                  minLength: 1
                  maxLength: 63
                leader:
                  type: string
                  description: Member that takes orders now.
                  minLength: 1
                  maxLength: 253
                epoch:
                  type: string
                  description: How many times a leader took over, a 64-bit decimal string.
                  minLength: 1
                  maxLength: 20
                sequence:
                  type: string
                  description: Last acknowledged command, a 64-bit decimal string.
                  minLength: 1
                  maxLength: 20
                lag:
                  type: string
                  description: Commands that the slowest member is behind, a 64-bit decimal string.
                  minLength: 1
                  maxLength: 20
                tradesWaiting:
                  type: string
                  description: Trades that the broker has not acknowledged yet, a 64-bit decimal string; with spec.publish.
                  minLength: 1
                  maxLength: 20
                members:
                  type: array
                  description: All members, in name order.
                  minItems: 0
                  maxItems: 9
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: One member.
                    required:
                      - name
                      - role
                      - ready
                    properties:
                      name:
                        type: string
                        description: Name of its pod.
                        minLength: 1
                        maxLength: 253
                      role:
                        type: string
                        description: What it does.
                        enum:
                          - Leader
                          - Follower
                          - Starting
                          - Unknown
                      ready:
                        type: boolean
                        description: Whether it serves.
                      votes:
                        type: boolean
                        description: Whether an order may be answered when it is on its disk; of many members five vote.
                      version:
                        type: string
                        description: Version it runs.
                        minLength: 1
                        maxLength: 63
                      sequence:
                        type: string
                        description: Last command it has in its journal.
                        minLength: 1
                        maxLength: 20
                      lag:
                        type: string
                        description: Commands it is behind the leader.
                        minLength: 1
                        maxLength: 20
                      node:
                        type: string
                        description: Node it runs on.
                        minLength: 1
                        maxLength: 253
                      region:
                        type: string
                        description: Region of that node, where the cluster tells pods.
                        minLength: 1
                        maxLength: 63
                      zone:
                        type: string
                        description: Zone of that node, where the cluster tells pods.
                        minLength: 1
                        maxLength: 63
                      diskUsed:
                        type: integer
                        description: Percent of its volume that is used.
                        minimum: 0
                        maximum: 100
                        format: int32
                lastBackupTime:
                  type: string
                  description: When the latest backup was completed.
                  format: date-time
                lastVerifiedRestoreTime:
                  type: string
                  description: When a backup was last restored and compared.
                  format: date-time
                lastRestoreSeconds:
                  type: integer
                  description: "Seconds that this restore took, rounded up: what it would take to have the book back."
                  minimum: 0
                  maximum: 1000000
                  format: int32
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: metadata.name must be at most 40 characters, since names of pods and Services are made from it
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: metadata.name must be lower-case letters, digits and "-", starting with a letter and ending with a letter or
                digit, since a Service gets this name
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Version
          type: string
          jsonPath: .status.version
          description: Version that runs.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Status of condition Ready.
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: Member that takes orders.
        - name: Members
          type: integer
          jsonPath: .status.readyReplicas
          description: Members that serve.
        - name: Sequence
          type: string
          jsonPath: .status.sequence
          description: Last acknowledged command.
        - name: Lag
          type: string
          jsonPath: .status.lag
          description: Commands the slowest member is behind.
        - name: Backup
          type: date
          jsonPath: .status.lastBackupTime
          description: Time since the latest backup.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Epoch
          type: string
          jsonPath: .status.epoch
          description: Take-overs by a leader.
          priority: 1
        - name: Published
          type: string
          jsonPath: .status.conditions[?(@.type=="Published")].status
          description: Status of condition Published.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of condition Ready.
          priority: 1
