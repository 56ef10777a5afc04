# Generated from operator/api by `make generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sequencecounters.sluice.dev
spec:
  group: sluice.dev
  names:
    kind: SequenceCounter
    listKind: SequenceCounterList
    plural: sequencecounters
    singular: sequencecounter
    shortNames:
      - seqc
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
          description: A service that gives every request a number that no other request ever gets.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: sluice.dev/v1alpha1.
            kind:
              type: string
              description: SequenceCounter.
            metadata:
              type: object
            spec:
              type: object
              description: What numbers are handed out, in which order, and from where.
              properties:
                replicas:
                  type: integer
                  description: "Number of pods, 0 to 10. Default: 3."
                  minimum: 0
                  maximum: 10
                  format: int32
                  default: 3
                ordering:
                  type: string
                  description: "Strict: each number is greater than all handed out before. Unique: no order between pods, survives a store
                    outage. Confirmed: as Strict, whatever clocks do; each answer waits for the store. Gapless: as
                    Confirmed and without gaps, for requests with an Idempotency-Key; needs Postgres. Default: Strict."
                  enum:
                    - Unique
                    - Strict
                    - Confirmed
                    - Gapless
                  default: Strict
                version:
                  type: string
                  description: "Version of the program in the pods; it must be in the image catalogue of the operator. Default: 1.0.0."
                  minLength: 1
                  maxLength: 32
                  default: 1.0.0
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?$')
                      message: must be a version such as "1.0.0" or "1.1.0-rc.1"
                store:
                  type: object
                  description: "Where the ledger lives: the record of which numbers are taken. It may change at any time: the replicas
                    move the ledger while they hand out numbers."
                  default:
                    type: Lease
                  properties:
                    type:
                      type: string
                      description: "Lease is an object of this cluster and needs nothing else. Default: Lease."
                      enum:
                        - Lease
                        - Postgres
                        - Redis
                        - Etcd
                      default: Lease
                    rehearse:
                      type: boolean
                      description: Let the replicas try this store, and leave the ledger where it is. The condition LedgerPlaced says whether
                        it may move.
                    postgres:
                      type: object
                      description: Ledger in a table of a PostgreSQL database.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Secret in the same namespace with postgres://user:password@host/database under the key
                            sluice.dev_ledger-url.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                        table:
                          type: string
                          description: "Name of the table; with ordering Gapless a second one ends in _numbers. Default: sluice_ledger."
                          minLength: 1
                          maxLength: 55
                          default: sluice_ledger
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z_][a-z0-9_]*$')
                              message: must be lower-case letters, digits and "_", starting with a letter or "_"
                    redis:
                      type: object
                      description: "Ledger in Redis. With the usual persistence a crash loses up to a second of it: no numbers are handed out
                        then until somebody raises the ledger."
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Secret in the same namespace with redis://user:password@host:6379 under the key sluice.dev_ledger-url.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                    etcd:
                      type: object
                      description: Ledger in an etcd cluster.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Secret in the same namespace with https://host:2379, or several with commas between them, under the key
                            sluice.dev_ledger-url; ca.crt, tls.crt and tls.key beside it.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                  x-kubernetes-validations:
                    - rule: "!has(self.rehearse) || !self.rehearse || self.type != 'Lease'"
                      message: "rehearse needs a store outside of the cluster: there is nothing to try about a Lease"
                    - rule: has(self.postgres) == (self.type == 'Postgres')
                      message: postgres must be given with type Postgres and only with it
                    - rule: has(self.redis) == (self.type == 'Redis')
                      message: redis must be given with type Redis and only with it
                    - rule: has(self.etcd) == (self.type == 'Etcd')
                      message: etcd must be given with type Etcd and only with it
                counters:
                  type: array
                  description: The counters, 1 to 32; one named default where the list is absent.
                  minItems: 1
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  default:
                    - name: default
                      start: 1
                      step: 1
                  items:
                    type: object
                    description: One named counter.
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        description: Name of the counter, unique in the list; clients ask for it by this name.
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                      start:
                        type: integer
                        description: "First number, 0 to 2^53 − 1; it may not change later. Default: 1."
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                        default: 1
                        x-kubernetes-validations:
                          - rule: self == oldSelf
                            message: "may not change: numbers from the old start may be in use"
                            reason: FieldValueForbidden
                      step:
                        type: integer
                        description: "Distance between two numbers, 1 to 1000000; it may not change later. Default: 1."
                        minimum: 1
                        maximum: 1000000
                        format: int32
                        default: 1
                        x-kubernetes-validations:
                          - rule: self == oldSelf
                            message: "may not change: numbers of the old step may be in use"
                            reason: FieldValueForbidden
                      min:
                        type: integer
                        description: "Where a counter with cycle begins again, 0 to 2^53 − 1. Absent: at start."
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                      max:
                        type: integer
                        description: "Largest number, 0 to 2^53 − 1; requests beyond it are rejected, or begin again. Absent: 2^63 − 1."
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                      cycle:
                        type: boolean
                        description: Begin again after max; each number is then unique within its cycle only.
                      format:
                        type: object
                        description: "How a number is written for people: answers then have it as text too."
                        properties:
                          prefix:
                            type: string
                            description: Text before the digits.
                            minLength: 0
                            maxLength: 32
                            default: ""
                          padding:
                            type: integer
                            description: "Shortest number of digits, filled with zeros, 0 to 20. Default: 0."
                            minimum: 0
                            maximum: 20
                            format: int32
                            default: 0
                          encoding:
                            type: string
                            description: "Digits of the number; Crockford32 ends in a check digit. Default: Decimal."
                            enum:
                              - Decimal
                              - Crockford32
                            default: Decimal
                      subjects:
                        type: array
                        description: "Callers who may use this counter, 1 to 32; others get 403. Absent: everybody who may call."
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          description: The sub claim of a token.
                          minLength: 1
                          maxLength: 256
                      readers:
                        type: array
                        description: Further callers, 1 to 32, who may see how far it is and what became of its numbers, and take none.
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          description: The sub claim of a token.
                          minLength: 1
                          maxLength: 256
                    x-kubernetes-validations:
                      - rule: "!has(self.readers) || has(self.subjects)"
                        message: "readers need subjects: without them every caller may take numbers"
                      - rule: "!has(self.min) || !has(self.max) || self.min < self.max"
                        message: min must be less than max
                      - rule: "!has(self.max) || self.start <= self.max"
                        message: start must be at most max
                      - rule: "(has(self.cycle) && self.cycle) ? has(self.max) : !has(self.min)"
                        message: cycle needs max, and min needs cycle
                      - rule: "!(has(oldSelf.cycle) && oldSelf.cycle) || ((has(self.cycle) && self.cycle) && self.max == oldSelf.max &&
                          has(self.min) == has(oldSelf.min) && (!has(self.min) || self.min == oldSelf.min))"
                        message: "min, max and cycle of a counter that cycles may not change: numbers of this cycle would come again"
                        reason: FieldValueForbidden
                  x-kubernetes-validations:
                    - rule: oldSelf.all(o, self.exists(n, n.name == o.name))
                      message: "a counter may not be removed: made again later, it would repeat its numbers"
                      reason: FieldValueForbidden
                leaseDurationSeconds:
                  type: integer
                  description: "A holder that is silent for so long is replaced (Strict), 2 to 60 seconds; shorter is faster and more
                    nervous. Default: 3."
                  minimum: 2
                  maximum: 60
                  format: int32
                  default: 3
                outageBudgetSeconds:
                  type: integer
                  description: "Numbers kept in hand for so long without the store (Unique), 0 to 86400 seconds at the present rate.
                    Default: 600."
                  minimum: 0
                  maximum: 86400
                  format: int32
                  default: 600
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
                limits:
                  type: object
                  description: "What one caller may take. Absent: as much as it asks for."
                  properties:
                    numbersPerSecondPerSubject:
                      type: integer
                      description: "Numbers per second for each sub of a token, of each replica, 1 to 1000000. Beyond it: 429."
                      minimum: 1
                      maximum: 1000000
                      format: int32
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
                expose:
                  type: object
                  description: How clients outside the cluster reach the Service.
                  required:
                    - host
                  properties:
                    host:
                      type: string
                      description: Host name that clients use. It belongs to the namespace that had it first; resources of that namespace
                        share it by path.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: must be a host name such as "app.example.com"
                    path:
                      type: string
                      description: "Path prefix that belongs to this resource. Default: /."
                      minLength: 1
                      maxLength: 256
                      default: /
                      x-kubernetes-validations:
                        - rule: self.matches('^/[!-~]*$')
                          message: must start with "/" and have no spaces
                    gatewayName:
                      type: string
                      description: Gateway (gateway.networking.k8s.io) to attach an HTTPRoute to.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                    gatewayNamespace:
                      type: string
                      description: "Namespace of the Gateway, which has to allow routes from here; absent: the same."
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                          message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                    ingressClassName:
                      type: string
                      description: IngressClass to use where there is no Gateway.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                    filters:
                      type: array
                      description: What the Gateway does with each request on its way, as in a rule of an HTTPRoute. 1 to 16.
                      minItems: 1
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: An HTTPRouteFilter, such as type RequestHeaderModifier.
                        x-kubernetes-preserve-unknown-fields: true
                    timeouts:
                      type: object
                      description: "When the Gateway gives a request up. Absent: as the Gateway has it."
                      properties:
                        request:
                          type: string
                          description: 'For the whole answer; "0s": never.'
                          minLength: 1
                          maxLength: 28
                          x-kubernetes-validations:
                            - rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                              message: must be a duration such as "30s" or "1m30s"
                        backendRequest:
                          type: string
                          description: For one try to get it from a pod.
                          minLength: 1
                          maxLength: 28
                          x-kubernetes-validations:
                            - rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                              message: must be a duration such as "30s" or "1m30s"
                  x-kubernetes-validations:
                    - rule: has(self.gatewayName) != has(self.ingressClassName)
                      message: "must have exactly one of gatewayName and ingressClassName: what carries the traffic in"
                    - rule: "!has(self.gatewayNamespace) || has(self.gatewayName)"
                      message: gatewayNamespace is accepted only with gatewayName
                    - rule: "!(has(self.filters) || has(self.timeouts)) || has(self.gatewayName)"
                      message: "filters and timeouts are accepted only with gatewayName: an Ingress has none"
              x-kubernetes-validations:
                - rule: has(self.auth) || (oldSelf.hasValue() && !has(oldSelf.value().auth))
                  message: 'say who may call: "auth: {jwt: {issuer: …, audience: …, jwksURL: …}}" for callers with a token, or "auth:
                    {allowAnonymous: true}" for anybody who reaches the Service'
                  optionalOldSelf: true
                  fieldPath: .auth
                  reason: FieldValueRequired
                - rule: "!self.counters.exists(c, has(c.subjects)) || (has(self.auth) && has(self.auth.jwt))"
                  message: "subjects of a counter need auth.jwt: without tokens nobody knows who calls"
                - rule: "!has(self.limits) || (has(self.auth) && has(self.auth.jwt))"
                  message: "limits need auth.jwt: without tokens nobody knows who calls"
                - rule: self.ordering != 'Gapless' || !has(self.store.rehearse) || !self.store.rehearse
                  message: "with ordering Gapless there is no rehearsal: the numbers are in the store itself"
                - rule: self.ordering != 'Gapless' || self.store.type == 'Postgres'
                  message: ordering Gapless needs store type Postgres, which keeps a row for each number
                - rule: self.ordering != 'Gapless' || !self.counters.exists(c, (has(c.cycle) && c.cycle))
                  message: "with ordering Gapless no counter may cycle: each number is written down once"
                - rule: self.ordering != 'Gapless' || oldSelf.ordering != 'Gapless' || self.store == oldSelf.store
                  message: "store may not change while ordering is Gapless: what was given to each request would stay behind"
                  reason: FieldValueForbidden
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
                exposed:
                  type: object
                  description: What outside of the cluster leads to this resource.
                  required:
                    - host
                    - path
                    - time
                  properties:
                    host:
                      type: string
                      description: Host name.
                      minLength: 1
                      maxLength: 253
                    path:
                      type: string
                      description: Path prefix.
                      minLength: 1
                      maxLength: 256
                    time:
                      type: string
                      description: "Since when: of several resources that ask for the same, the first one has it."
                      format: date-time
                store:
                  type: string
                  description: "Where the ledger is: Lease, or type, Secret and table of a store outside."
                  minLength: 1
                  maxLength: 400
                holder:
                  type: string
                  description: Pod that hands out numbers now, as pod/incarnation (Strict).
                  minLength: 1
                  maxLength: 320
                epoch:
                  type: string
                  description: How many times the ledger was taken over, a 64-bit decimal string.
                  minLength: 1
                  maxLength: 20
                highWater:
                  type: string
                  description: No number above this has been handed out, a 64-bit decimal string; of the first counter. One that cycles
                    counts on.
                  minLength: 1
                  maxLength: 20
                remaining:
                  type: string
                  description: Numbers left before the counter is used up, a 64-bit decimal string; of the first counter.
                  minLength: 1
                  maxLength: 20
                counters:
                  type: array
                  description: All counters, in name order.
                  minItems: 0
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: One counter as its ledger has it.
                    required:
                      - name
                      - highWater
                      - remaining
                    properties:
                      name:
                        type: string
                        description: Name of the counter.
                        minLength: 1
                        maxLength: 63
                      holder:
                        type: string
                        description: Pod that hands out its numbers (Strict).
                        minLength: 1
                        maxLength: 320
                      epoch:
                        type: string
                        description: How many times its ledger was taken over.
                        minLength: 1
                        maxLength: 20
                      highWater:
                        type: string
                        description: No number above this has been handed out.
                        minLength: 1
                        maxLength: 20
                      remaining:
                        type: string
                        description: Numbers left.
                        minLength: 1
                        maxLength: 20
                      ledgerUID:
                        type: string
                        description: The uid of its ledger; another one means the ledger was made again.
                        minLength: 1
                        maxLength: 64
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
        - name: Ordering
          type: string
          jsonPath: .spec.ordering
          description: Order that is promised.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Status of condition Ready.
        - name: Holder
          type: string
          jsonPath: .status.holder
          description: Pod that hands out numbers.
        - name: High-Water
          type: string
          jsonPath: .status.highWater
          description: No number above this was handed out.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Version
          type: string
          jsonPath: .status.version
          description: Version that runs.
          priority: 1
        - name: Epoch
          type: string
          jsonPath: .status.epoch
          description: Take-overs of the ledger.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of condition Ready.
          priority: 1
