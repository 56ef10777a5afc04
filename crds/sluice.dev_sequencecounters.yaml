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
          description: SequenceCounter runs a replicated HTTP service that issues unique numbers. No two requests receive the same
            number.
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
              description: "Desired state of the service: its counters, their ordering guarantee and their data store."
              properties:
                replicas:
                  type: integer
                  description: "Desired number of pods, 0 to 10. Default: 3."
                  minimum: 0
                  maximum: 10
                  format: int32
                  default: 3
                ordering:
                  type: string
                  description: "Ordering guarantee. Strict: each number is greater than all numbers issued before it. Unique: numbers are
                    not ordered across pods, but are still issued during a store outage. Confirmed: like Strict, but
                    independent of clock drift, because each response waits for the store. Gapless: like Confirmed, with
                    no gaps; requires the Postgres store and an Idempotency-Key header on each request. Default:
                    Strict."
                  enum:
                    - Unique
                    - Strict
                    - Confirmed
                    - Gapless
                  default: Strict
                version:
                  type: string
                  description: "Version of the Sluice workload to run. Must be listed in the operator’s image catalog. The default is
                    stored when the resource is created, so an operator upgrade does not change it. Default: 1.1.0."
                  minLength: 1
                  maxLength: 32
                  default: 1.1.0
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?$')
                      message: must be a version such as "1.0.0" or "1.1.0-rc.1"
                channel:
                  type: string
                  description: Release channel for automatic upgrades. If set, the operator selects the version from its image catalog and
                    ignores spec.version. The stable channel contains only releases; fast also contains pre-releases
                    such as 1.1.0-rc.1.
                  enum:
                    - stable
                    - fast
                maintenance:
                  type: object
                  description: Restricts automatic upgrades to maintenance windows. Requires spec.channel.
                  required:
                    - windows
                  properties:
                    windows:
                      type: array
                      description: Maintenance windows during which automatic upgrades may start. At most 14.
                      minItems: 1
                      maxItems: 14
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: A recurring maintenance window.
                        required:
                          - startTime
                        properties:
                          days:
                            type: array
                            description: Days of the week on which the maintenance window starts. If empty, it starts every day.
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
                            description: Start time of the maintenance window as hh:mm, in the time zone given by timeZone.
                            minLength: 1
                            maxLength: 5
                            x-kubernetes-validations:
                              - rule: self.matches('^([01][0-9]|2[0-3]):[0-5][0-9]$')
                                message: must be a time of day from "00:00" to "23:59"
                          durationSeconds:
                            type: integer
                            description: "Duration of the maintenance window, 300 to 86400 seconds. Default: 7200."
                            minimum: 300
                            maximum: 86400
                            format: int32
                            default: 7200
                          timeZone:
                            type: string
                            description: 'IANA time zone of the maintenance window, for example "Europe/Amsterdam". Default: UTC.'
                            minLength: 1
                            maxLength: 64
                            default: UTC
                upgrade:
                  type: string
                  description: "When to upgrade to a newer version of the release channel: immediately, during a maintenance window,
                    never, or when a FleetUpgrade selects this resource and a maintenance window is open (Fleet).
                    Defaults to InWindow if spec.maintenance is set, and to Immediately otherwise. Requires
                    spec.channel."
                  enum:
                    - Immediately
                    - InWindow
                    - Never
                    - Fleet
                paused:
                  type: boolean
                  description: "Pauses the rollout at its current state: healthy pods and volumes are not replaced. Failed pods are still
                    replaced."
                store:
                  type: object
                  description: Data store of the ledger, the durable record of reserved numbers. Changing it migrates the ledger without
                    downtime. Only ledgerName can be changed while ordering is Gapless.
                  default:
                    type: Lease
                  properties:
                    type:
                      type: string
                      description: "Type of data store. Lease keeps the ledger in a Kubernetes Lease object and needs no external service.
                        Default: Lease."
                      enum:
                        - Lease
                        - Postgres
                        - Redis
                        - Etcd
                      default: Lease
                    ledgerName:
                      type: string
                      description: Name of the ledger in an external store. A new SequenceCounter continues the ledger that has its name, even
                        if the namespace or cluster was lost. Defaults to <namespace>/<name>. It waits while a counter
                        in another cluster is using that ledger. Set it to give such counters separate ledgers, or to
                        start over.
                      minLength: 1
                      maxLength: 200
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9][-A-Za-z0-9._/]*$')
                          message: must be letters, digits, "-", ".", "_" and "/", starting with a letter or digit
                    rehearse:
                      type: boolean
                      description: "Dry run of a migration: the replicas test this store but leave the ledger in its current store. The
                        LedgerPlaced condition reports whether the ledger can be migrated."
                    postgres:
                      type: object
                      description: Stores the ledger in a PostgreSQL table. Required when type is Postgres, and not allowed otherwise.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Name of a Secret in the same namespace that holds the connection URL
                            (postgres://user:password@host/database) in the key sluice.dev_ledger-url. The URL may lead
                            to PgBouncer in transaction mode. The server’s certificate is verified, with the key ca.crt
                            if the Secret has one, unless the URL sets a weaker sslmode such as disable.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                        table:
                          type: string
                          description: "Name of the ledger table. Gapless ordering also uses a table with the suffix _numbers, and for families
                            one with the suffix _series. Default: sluice_ledger."
                          minLength: 1
                          maxLength: 55
                          default: sluice_ledger
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z_][a-z0-9_]*$')
                              message: must be lower-case letters, digits and "_", starting with a letter or "_"
                    redis:
                      type: object
                      description: Stores the ledger in Redis. With typical persistence settings, a Redis crash loses up to one second of
                        writes; the counter then stops issuing numbers until an administrator raises the ledger above
                        the last issued number. Required when type is Redis, and not allowed otherwise.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Name of a Secret in the same namespace that holds the connection URL (rediss://user:password@host:6379) in
                            the key sluice.dev_ledger-url. TLS certificates are read from the keys ca.crt, tls.crt and
                            tls.key. A redis:// URL must end with ?allowPlaintext=true.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                    etcd:
                      type: object
                      description: Stores the ledger in an etcd cluster, which must have auto-compaction enabled. Required when type is Etcd,
                        and not allowed otherwise.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Name of a Secret in the same namespace that holds one or more comma-separated endpoints (https://host:2379)
                            in the key sluice.dev_ledger-url. For etcd authentication, add credentials to the first
                            endpoint (https://user:password@host:2379). TLS certificates are read from the keys ca.crt,
                            tls.crt and tls.key. A list with http:// endpoints must end with ?allowPlaintext=true.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                  x-kubernetes-validations:
                    - rule: "!has(self.rehearse) || !self.rehearse || self.type != 'Lease'"
                      message: "rehearse requires an external store: it cannot be used with type Lease"
                    - rule: has(self.postgres) == (self.type == 'Postgres')
                      message: postgres is required when type is Postgres and is not allowed otherwise
                    - rule: has(self.redis) == (self.type == 'Redis')
                      message: redis is required when type is Redis and is not allowed otherwise
                    - rule: has(self.etcd) == (self.type == 'Etcd')
                      message: etcd is required when type is Etcd and is not allowed otherwise
                counters:
                  type: array
                  description: 'Named counters, 1 to 32. Defaults to one counter named "default". Requests without a name use the default
                    counter: "default" if the list had it when the ledger was created, and otherwise its first entry at
                    that time. A counter that is removed keeps its high-water mark, and continues there if it is added
                    again. A cycling counter cannot be removed.'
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
                    description: A named sequence of numbers.
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        description: Name that clients use to select the counter. Must be unique in the list.
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                      start:
                        type: integer
                        description: "First number that the counter issues, 0 to 2^53 − 1. It cannot be lowered. If it is raised above the next
                          number, for example after an import, the counter continues there once its pods have been
                          replaced. In a family, it applies to new series. Default: 1."
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                        default: 1
                        x-kubernetes-validations:
                          - rule: self >= oldSelf
                            message: "may not change to a lower number: numbers based on the current start may already have been issued"
                            reason: FieldValueForbidden
                      step:
                        type: integer
                        description: "Increment between consecutive numbers, 1 to 1000000. Cannot be changed. Default: 1."
                        minimum: 1
                        maximum: 1000000
                        format: int32
                        default: 1
                        x-kubernetes-validations:
                          - rule: self == oldSelf
                            message: "may not change: numbers based on the current step may already have been issued"
                            reason: FieldValueForbidden
                      min:
                        type: integer
                        description: Number at which a cycling counter restarts after max, 0 to 2^53 − 1. Defaults to start. Requires cycle.
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                      max:
                        type: integer
                        description: Highest number that the counter issues, 0 to 2^53 − 1. After it, requests are rejected unless cycle is
                          true. If unset, the limit is 2^63 − 1.
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                      cycle:
                        type: boolean
                        description: Whether the counter wraps around after max. Numbers are then unique only within one cycle. Requires max.
                      format:
                        type: object
                        description: Display format of the numbers. If set, responses also contain each number as formatted text.
                        properties:
                          prefix:
                            type: string
                            description: Text to put before the digits, for example "INV-". In a family, the name of a part in braces, such as
                              {month}, is replaced by its value. Every part without a claim must appear in prefix or
                              suffix.
                            minLength: 0
                            maxLength: 32
                            default: ""
                          suffix:
                            type: string
                            description: Text to put after the digits. In a family, it can contain parts as prefix does.
                            minLength: 0
                            maxLength: 32
                          padding:
                            type: integer
                            description: "Minimum number of digits, 0 to 20. Shorter numbers are padded with leading zeros. Default: 0."
                            minimum: 0
                            maximum: 20
                            format: int32
                            default: 0
                          encoding:
                            type: string
                            description: "Encoding of the digits. Crockford32 is Crockford’s Base32 followed by a check digit. Default: Decimal."
                            enum:
                              - Decimal
                              - Crockford32
                            default: Decimal
                      subjects:
                        type: array
                        description: Token subjects (sub claims) that may use this counter, 1 to 32. Other clients receive HTTP 403. If unset,
                          every client that spec.auth admits may use it.
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          description: "A client identity: the sub claim of its token."
                          minLength: 1
                          maxLength: 256
                      readers:
                        type: array
                        description: Additional token subjects (sub claims) with read-only access, 1 to 32. They can read the position of the
                          counter and the state of issued numbers, but cannot request numbers. Requires subjects or
                          series.
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          description: "A client identity: the sub claim of its token."
                          minLength: 1
                          maxLength: 256
                      administrators:
                        type: array
                        description: Token subjects (sub claims) that may use every series of this counter, set its next number, retire it, and
                          see and settle the numbers of all clients, 1 to 32. Requires ordering Gapless and
                          spec.auth.jwt.
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          description: "A client identity: the sub claim of its token."
                          minLength: 1
                          maxLength: 256
                      series:
                        type: object
                        description: Makes the counter a family of series, such as one for each tenant and month. A client names the series in
                          each request, and a series starts at start on its first use. Requires ordering Gapless.
                        required:
                          - parts
                        properties:
                          parts:
                            type: array
                            description: The parts of a series name, 1 to 4. A request gives their values in this order, separated by "/". Their
                              names and order cannot be changed.
                            minItems: 1
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              description: One part of the name of a series.
                              required:
                                - name
                              properties:
                                name:
                                  type: string
                                  description: Name of the part, for example tenant. It can be used in format.
                                  minLength: 1
                                  maxLength: 63
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                      message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                                claim:
                                  type: string
                                  description: Name of a token claim, for example tenant_id or sub. A client may then use only the series in which this
                                    part is a value of that claim. Requires spec.auth.jwt.
                                  minLength: 1
                                  maxLength: 256
                    x-kubernetes-validations:
                      - rule: "!has(self.readers) || has(self.subjects) || has(self.series)"
                        message: "readers requires subjects: without subjects, every client may request numbers"
                      - rule: "!has(self.min) || !has(self.max) || self.min < self.max"
                        message: min must be less than max
                      - rule: "!has(self.max) || self.start <= self.max"
                        message: start must be at most max
                      - rule: "(has(self.cycle) && self.cycle) ? has(self.max) : !has(self.min)"
                        message: cycle requires max, and min requires cycle
                      - rule: "!(has(oldSelf.cycle) && oldSelf.cycle) || ((has(self.cycle) && self.cycle) && self.max == oldSelf.max &&
                          has(self.min) == has(oldSelf.min) && (!has(self.min) || self.min == oldSelf.min))"
                        message: "min, max and cycle may not change once cycle is true: numbers of the current cycle could be issued twice"
                        reason: FieldValueForbidden
                      - rule: has(self.series) == has(oldSelf.series) && (!has(self.series) || self.series.parts.map(p, p.name) ==
                          oldSelf.series.parts.map(p, p.name))
                        message: "series may not be added or removed, and the names of its parts may not change: the series would start again
                          under new names; add a counter instead"
                        reason: FieldValueForbidden
                      - rule: "!(has(oldSelf.cycle) && oldSelf.cycle) || self.start == oldSelf.start"
                        message: "start may not change once cycle is true: numbers of the current cycle could be issued twice"
                        reason: FieldValueForbidden
                  x-kubernetes-validations:
                    - rule: oldSelf.all(o, !(has(o.cycle) && o.cycle) || self.exists(n, n.name == o.name))
                      message: "a cycling counter may not be removed: if it were added again with another range, it could issue the same
                        numbers twice"
                      reason: FieldValueForbidden
                leaseDurationSeconds:
                  type: integer
                  description: "With Strict or Confirmed ordering, how long the pod that issues numbers may be unresponsive before another
                    pod takes over, 2 to 60 seconds. Lower values fail over faster but tolerate shorter delays. Default:
                    3."
                  minimum: 2
                  maximum: 60
                  format: int32
                  default: 3
                outageBudgetSeconds:
                  type: integer
                  description: "With Strict or Unique ordering, how long the pods can keep issuing numbers during an outage of the store
                    or the API server, 0 to 86400 seconds. Pods reserve enough numbers for this period at the current
                    request rate. Default: 600."
                  minimum: 0
                  maximum: 86400
                  format: int32
                  default: 600
                auth:
                  type: object
                  description: Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.
                  properties:
                    jwt:
                      type: object
                      description: Requires each request to carry a JSON Web Token that has the claims iss, aud, sub and exp and is signed
                        with one of the issuer’s keys.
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
                          description: Required value of the aud claim. Use a different audience for each resource.
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: self.matches('^[!-~]+$')
                              message: must be the aud value of your tokens, without spaces, such as "invoices.shop"
                        jwksURL:
                          type: string
                          description: URL of the issuer’s JSON Web Key Set. Must use https, or http for a Service in this cluster. If neither
                            jwksURL nor jwks is set, the URL is found through OpenID Connect Discovery.
                          minLength: 1
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^(https://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[!-~]*)?|http://[a-z0-9-]+\\.[a-z0-9-]+\\.svc(\\.cluster\\.local)?(:[0-9]{1,5})?(/[!-~]*)?)$')
                              message: must be an https:// URL, or an http:// URL of a Service in this cluster such as "http://issuer.auth.svc/jwks"
                        ca:
                          type: string
                          description: PEM-encoded CA certificates that verify the issuer during OpenID Connect Discovery and when its key set is
                            fetched. They are used instead of the system trust store. Changing this field restarts the
                            pods.
                          minLength: 1
                          maxLength: 32768
                          x-kubernetes-validations:
                            - rule: self.matches('^(\\s*-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\\s]+-----END CERTIFICATE-----)+\\s*$')
                              message: must be one or more PEM blocks from "-----BEGIN CERTIFICATE-----" to "-----END CERTIFICATE-----", without a
                                private key or other text
                        jwks:
                          type: object
                          description: Inline JSON Web Key Set, for an issuer that does not publish its public keys.
                          required:
                            - keys
                          properties:
                            keys:
                              type: array
                              description: Public keys used to verify token signatures. At most 16.
                              minItems: 1
                              maxItems: 16
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys:
                                - kid
                              items:
                                type: object
                                description: A public key in JSON Web Key format (RFC 7517).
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
                                    description: Key ID, matched against the kid header of a token.
                                    minLength: 1
                                    maxLength: 256
                                  alg:
                                    type: string
                                    description: Signature algorithm that the key is used with. If unset, any algorithm that is valid for the key type is
                                      accepted.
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
                                    description: Intended use of the key. Only sig (signature) is supported.
                                    enum:
                                      - sig
                                  "n":
                                    type: string
                                    description: Modulus of an RSA key, base64url-encoded.
                                    minLength: 1
                                    maxLength: 2048
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[A-Za-z0-9_-]+$')
                                        message: must be base64url text without padding
                                  e:
                                    type: string
                                    description: Exponent of an RSA key, base64url-encoded.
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
                                    description: X coordinate of an EC key, or the public key of an OKP key, base64url-encoded.
                                    minLength: 1
                                    maxLength: 128
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[A-Za-z0-9_-]+$')
                                        message: must be base64url text without padding
                                  "y":
                                    type: string
                                    description: Y coordinate of an EC key, base64url-encoded.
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
                          description: Revoked tokens, which are rejected with HTTP 401 even if they have not expired. Changing this field
                            restarts the pods.
                          properties:
                            ids:
                              type: array
                              description: IDs (jti claims, or uti claims for Microsoft Entra ID) of revoked tokens. At most 256.
                              minItems: 0
                              maxItems: 256
                              x-kubernetes-list-type: atomic
                              items:
                                type: string
                                description: "A token ID: the jti or uti claim of a revoked token."
                                minLength: 1
                                maxLength: 128
                            issuedBefore:
                              type: string
                              description: Revokes all tokens whose iat claim is earlier than this time or is missing.
                              format: date-time
                      x-kubernetes-validations:
                        - rule: "!has(self.jwksURL) || !has(self.jwks)"
                          message: "may have only one of jwksURL and jwks: specify either the URL of the key set or the keys inline"
                        - rule: has(self.jwksURL) || has(self.jwks) || self.issuer.startsWith('https://')
                          message: must have jwksURL or jwks, or an https:// URL as issuer for OpenID Connect Discovery
                        - rule: "!has(self.ca) || (has(self.jwksURL) ? self.jwksURL.startsWith('https://') : !has(self.jwks) && !(self.issuer in
                            ['https://kubernetes.default.svc', 'https://kubernetes.default.svc.cluster.local']))"
                          message: "ca requires keys that are fetched over https: omit it with inline jwks, an http:// jwksURL, or the
                            ServiceAccount issuer of this cluster"
                    allowAnonymous:
                      type: boolean
                      description: Disables authentication. Any client that can reach the Service can use it without a token.
                    allowAnonymousExposure:
                      type: boolean
                      description: Allows spec.expose, or a Service of type NodePort or LoadBalancer, together with allowAnonymous.
                  x-kubernetes-validations:
                    - rule: has(self.jwt) != (has(self.allowAnonymous) && self.allowAnonymous)
                      message: 'must have exactly one of jwt and "allowAnonymous: true"'
                limits:
                  type: object
                  description: Per-client rate limits. If unset, clients are not rate limited. Requires spec.auth.jwt.
                  properties:
                    numbersPerSecondPerSubject:
                      type: integer
                      description: Maximum numbers issued per second to each token subject (sub claim), 1 to 1000000. Each replica enforces
                        the limit separately. Requests above the limit receive HTTP 429.
                      minimum: 1
                      maximum: 1000000
                      format: int32
                tls:
                  type: object
                  description: Enables TLS on all client-facing listeners (HTTP, WebSocket and the binary protocol). If unset, they use
                    plaintext.
                  required:
                    - secretName
                  properties:
                    secretName:
                      type: string
                      description: Name of a Secret of type kubernetes.io/tls in the same namespace, with the keys tls.crt and tls.key. An
                        updated certificate is loaded without a restart.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                accessLog:
                  type: boolean
                  description: Writes one JSON line per request to the container log, with the request ID and the subject of the token.
                    Disabled if unset. Changing it triggers a rolling update.
                tracing:
                  type: object
                  description: Exports OpenTelemetry traces of HTTP requests. Disabled if unset. Changing it triggers a rolling update.
                  required:
                    - endpoint
                  properties:
                    endpoint:
                      type: string
                      description: Base URL of an OTLP/HTTP receiver. Spans are sent to the path /v1/traces under it.
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches('^https?://[-A-Za-z0-9.]+(:[0-9]{1,5})?(/[-A-Za-z0-9._~/]*)?$')
                          message: must be a URL without credentials or a query, such as "http://collector.monitoring:4318"
                    samplingRatio:
                      type: string
                      description: Fraction of the requests that are traced, from "0" to "1". If unset, "0.01".
                      minLength: 1
                      maxLength: 12
                      x-kubernetes-validations:
                        - rule: self.matches('^(0([.][0-9]+)?|1([.]0+)?)$')
                          message: must be a decimal from "0" to "1", such as "0.01"
                    parentBased:
                      type: boolean
                      description: Whether the sampled flag of a request’s traceparent header overrides samplingRatio. If unset, true. Set it
                        to false if clients are not trusted.
                networkPolicy:
                  type: object
                  description: Restricts ingress to the pods of this resource. Has an effect only if the network plugin of the cluster
                    enforces NetworkPolicies.
                  properties:
                    mode:
                      type: string
                      description: 'Whether the operator creates a NetworkPolicy. With Managed, client ports are open to pods in the same
                        namespace that have the label client.sluice.dev/<name>: "true" and to the peers listed in
                        clients; the metrics port is open to pods that have the label metrics.sluice.dev/scraper: "true"
                        in namespaces that have it too; and peer ports are open to the pods of this resource. With
                        Disabled, no NetworkPolicy is created. Defaults to Managed.'
                      enum:
                        - Managed
                        - Disabled
                    clients:
                      type: array
                      description: "Additional peers that may connect to the client ports. At most 16. For rules that selectors cannot
                        express, such as an ipBlock, create your own NetworkPolicy: policies are additive."
                      minItems: 0
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: Pods that may connect to the client ports. podSelector alone selects pods in the same namespace; use
                          namespaceSelector for other namespaces.
                        properties:
                          namespaceSelector:
                            type: object
                            description: Label selector for namespaces. An empty selector ({}) matches all namespaces.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that an object must have, with these exact values.
                                maxProperties: 16
                                additionalProperties:
                                  type: string
                                  maxLength: 4096
                              matchExpressions:
                                type: array
                                description: Label selector requirements, all of which must be met.
                                minItems: 0
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  description: A label selector requirement.
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: Label key that the requirement applies to.
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      type: string
                                      description: Relationship between the label key and the values.
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Label values for the In and NotIn operators.
                                      minItems: 0
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                        description: A label value.
                                        minLength: 0
                                        maxLength: 63
                          podSelector:
                            type: object
                            description: Label selector for pods. An empty selector ({}) matches all pods.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that an object must have, with these exact values.
                                maxProperties: 16
                                additionalProperties:
                                  type: string
                                  maxLength: 4096
                              matchExpressions:
                                type: array
                                description: Label selector requirements, all of which must be met.
                                minItems: 0
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                items:
                                  type: object
                                  description: A label selector requirement.
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      type: string
                                      description: Label key that the requirement applies to.
                                      minLength: 1
                                      maxLength: 317
                                    operator:
                                      type: string
                                      description: Relationship between the label key and the values.
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Label values for the In and NotIn operators.
                                      minItems: 0
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: string
                                        description: A label value.
                                        minLength: 0
                                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: has(self.namespaceSelector) || has(self.podSelector)
                            message: must have namespaceSelector, podSelector or both
                expose:
                  type: object
                  description: Exposes the Service outside the cluster through an HTTPRoute or an Ingress. Set exactly one of gatewayName
                    and ingressClassName.
                  required:
                    - host
                  properties:
                    host:
                      type: string
                      description: Host name that clients connect to. A host belongs to the first namespace that claims it; resources in that
                        namespace can share it by using different paths.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: must be a host name such as "app.example.com"
                    path:
                      type: string
                      description: "URL path prefix that is routed to this resource. Default: /."
                      minLength: 1
                      maxLength: 256
                      default: /
                      x-kubernetes-validations:
                        - rule: self.matches('^/[!-~]*$')
                          message: must start with "/" and have no spaces
                    gatewayName:
                      type: string
                      description: Name of the Gateway (gateway.networking.k8s.io) that the operator attaches an HTTPRoute to.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                    gatewayNamespace:
                      type: string
                      description: Namespace of the Gateway. Defaults to the namespace of this resource. The Gateway must allow routes from
                        the namespace of this resource.
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                          message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                    sectionName:
                      type: string
                      description: Name of the Gateway listener to attach the HTTPRoute to. Defaults to all listeners that match the host.
                        Requires gatewayName.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                    ingressClassName:
                      type: string
                      description: Name of the IngressClass. If set, the operator creates an Ingress instead of an HTTPRoute.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                    tls:
                      type: object
                      description: TLS termination for the host at the Ingress. Requires ingressClassName.
                      properties:
                        secretName:
                          type: string
                          description: Name of a Secret of type kubernetes.io/tls in the same namespace. If unset, the Ingress controller uses its
                            default certificate.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                    annotations:
                      type: object
                      description: Annotations to add to the Ingress or HTTPRoute. At most 32.
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    filters:
                      type: array
                      description: Filters that the Gateway applies to each request, as in an HTTPRoute rule, 1 to 16. Requires gatewayName.
                      minItems: 1
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: An HTTPRouteFilter, for example of type RequestHeaderModifier.
                        x-kubernetes-preserve-unknown-fields: true
                    timeouts:
                      type: object
                      description: Request timeouts, as in an HTTPRoute rule. If unset, the defaults of the Gateway apply. Requires
                        gatewayName.
                      properties:
                        request:
                          type: string
                          description: Maximum time for the Gateway to respond to a request. "0s" disables the timeout.
                          minLength: 1
                          maxLength: 28
                          x-kubernetes-validations:
                            - rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                              message: must be a duration such as "30s" or "1m30s"
                        backendRequest:
                          type: string
                          description: Maximum time for a single request from the Gateway to a pod.
                          minLength: 1
                          maxLength: 28
                          x-kubernetes-validations:
                            - rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                              message: must be a duration such as "30s" or "1m30s"
                  x-kubernetes-validations:
                    - rule: has(self.gatewayName) != has(self.ingressClassName)
                      message: must have exactly one of gatewayName and ingressClassName
                    - rule: "!has(self.gatewayNamespace) || has(self.gatewayName)"
                      message: gatewayNamespace requires gatewayName
                    - rule: "!(has(self.filters) || has(self.timeouts)) || has(self.gatewayName)"
                      message: "filters and timeouts require gatewayName: an Ingress does not support them"
                    - rule: "!has(self.sectionName) || has(self.gatewayName)"
                      message: sectionName requires gatewayName
                    - rule: "!has(self.tls) || has(self.ingressClassName)"
                      message: "tls requires ingressClassName: with a Gateway, select an HTTPS listener with sectionName"
                    - rule: "!has(self.annotations) || self.annotations.all(key, !key.startsWith('sluice.dev/'))"
                      message: 'annotations may not start with "sluice.dev/": this prefix is reserved for the operator'
                pod:
                  type: object
                  description: Resources, scheduling and metadata of the replicas’ pods. A change replaces the pods.
                  properties:
                    labels:
                      type: object
                      description: Additional labels of the pods. At most 32.
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be names of at most 63 characters with an optional DNS prefix, such as "example.com/team"
                        - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$'))
                          message: values must be letters, digits, "-", "_" and ".", starting and ending with a letter or digit
                        - rule: self.all(key,
                            !key.matches('^(([^/]*\\.)?sluice\\.dev/.*|app\\.kubernetes\\.io/(name|instance|managed-by)|(statefulset|apps)\\.kubernetes\\.io/.*|controller-revision-hash)$'))
                          message: "may not set labels that the operator or the StatefulSet controller manages: keys under sluice.dev,
                            statefulset.kubernetes.io and apps.kubernetes.io, controller-revision-hash, and
                            app.kubernetes.io/name, instance and managed-by"
                    annotations:
                      type: object
                      description: Additional annotations of the pods. At most 32.
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be names of at most 63 characters with an optional DNS prefix, such as "example.com/team"
                        - rule: self.all(key, !key.matches('^(([^/]*\\.)?sluice\\.dev/.*)$'))
                          message: may not set annotations under sluice.dev, which the operator manages
                        - rule: self.all(key, !key.matches('^(([^/]*\\.)?(apparmor|seccomp)\\.security\\.(alpha|beta)\\.kubernetes\\.io/.*)$'))
                          message: "may not change the AppArmor or seccomp profile: remove the annotation"
                    resources:
                      type: object
                      description: Compute resources of the sequence-counter container. Each value replaces the operator’s default for that
                        value only.
                      properties:
                        requests:
                          type: object
                          description: Resources that are reserved for the container.
                          properties:
                            cpu:
                              description: CPU, in cores.
                              x-kubernetes-int-or-string: true
                              maxLength: 20
                              x-kubernetes-validations:
                                - rule: "type(self) == string ? isQuantity(self) && !self.startsWith('-') : self >= 0"
                                  message: must be a quantity such as "500m" or 2
                            memory:
                              description: Memory, in bytes.
                              x-kubernetes-int-or-string: true
                              maxLength: 20
                              x-kubernetes-validations:
                                - rule: "type(self) == string ? isQuantity(self) && !self.startsWith('-') : self >= 0"
                                  message: must be a quantity such as "512Mi" or "2Gi"
                            ephemeral-storage:
                              description: Local ephemeral storage, in bytes.
                              x-kubernetes-int-or-string: true
                              maxLength: 20
                              x-kubernetes-validations:
                                - rule: "type(self) == string ? isQuantity(self) && !self.startsWith('-') : self >= 0"
                                  message: must be a quantity such as "100Mi"
                        limits:
                          type: object
                          description: Maximum resources that the container may use.
                          properties:
                            cpu:
                              description: CPU, in cores.
                              x-kubernetes-int-or-string: true
                              maxLength: 20
                              x-kubernetes-validations:
                                - rule: "type(self) == string ? isQuantity(self) && !self.startsWith('-') : self >= 0"
                                  message: must be a quantity such as "500m" or 2
                            memory:
                              description: Memory, in bytes.
                              x-kubernetes-int-or-string: true
                              maxLength: 20
                              x-kubernetes-validations:
                                - rule: "type(self) == string ? isQuantity(self) && !self.startsWith('-') : self >= 0"
                                  message: must be a quantity such as "512Mi" or "2Gi"
                            ephemeral-storage:
                              description: Local ephemeral storage, in bytes.
                              x-kubernetes-int-or-string: true
                              maxLength: 20
                              x-kubernetes-validations:
                                - rule: "type(self) == string ? isQuantity(self) && !self.startsWith('-') : self >= 0"
                                  message: must be a quantity such as "100Mi"
                    nodeSelector:
                      type: object
                      description: Labels that a node must have to run the pods. At most 32.
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be names of at most 63 characters with an optional DNS prefix, such as "example.com/team"
                        - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$'))
                          message: values must be letters, digits, "-", "_" and ".", starting and ending with a letter or digit
                    tolerations:
                      type: array
                      description: Node taints that the pods tolerate. At most 32.
                      minItems: 0
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: A toleration, as in a Pod.
                        properties:
                          key:
                            type: string
                            description: Taint key to match. If empty, operator Exists matches all taints.
                            minLength: 0
                            maxLength: 317
                          operator:
                            type: string
                            description: Equal, the default, also compares the value.
                            enum:
                              - Equal
                              - Exists
                          value:
                            type: string
                            description: Taint value to match.
                            minLength: 0
                            maxLength: 63
                          effect:
                            type: string
                            description: Taint effect to match. If unset, all effects match.
                            enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                          tolerationSeconds:
                            type: integer
                            description: How long the pod tolerates a NoExecute taint, 0 to 31536000 seconds. If unset, indefinitely.
                            minimum: 0
                            maximum: 31536000
                            format: int32
                    affinity:
                      type: object
                      description: Node affinity, pod affinity and pod anti-affinity, as in a Pod. podAntiAffinity replaces the operator’s
                        default.
                      x-kubernetes-preserve-unknown-fields: true
                    topologySpreadConstraints:
                      type: array
                      description: Topology spread constraints, which replace the operator’s default spreading. At most 8.
                      minItems: 0
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: A topology spread constraint, as in a Pod. Without labelSelector, it selects the pods that it applies to.
                        x-kubernetes-preserve-unknown-fields: true
                    priorityClassName:
                      type: string
                      description: Name of the PriorityClass of the pods.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: 'must be the name of a PriorityClass: lower-case letters, digits, "-" and "."'
                        - rule: "!self.startsWith('system-')"
                          message: "may not be a system- class, which is reserved for cluster components: create a PriorityClass"
                    imagePullSecrets:
                      type: array
                      description: Secrets for pulling the image, in addition to those in the operator’s image catalog. At most 16.
                      minItems: 0
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: A reference to a Secret.
                        required:
                          - name
                        properties:
                          name:
                            type: string
                            description: Name of a Secret in the same namespace.
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                  digit'
                    securityContext:
                      type: object
                      description: User and group IDs of the pods. An ID that is not set is 65532, or is left to the cluster if the operator
                        runs with --pod-security-ids=platform.
                      properties:
                        runAsUser:
                          type: integer
                          description: User ID of all containers, 1 to 2147483647.
                          minimum: 1
                          maximum: 2147483647
                          format: int32
                        runAsGroup:
                          type: integer
                          description: Primary group ID of all containers, 0 to 2147483647.
                          minimum: 0
                          maximum: 2147483647
                          format: int32
                        fsGroup:
                          type: integer
                          description: Group ID that owns the volumes, 0 to 2147483647.
                          minimum: 0
                          maximum: 2147483647
                          format: int32
                serviceAccount:
                  type: object
                  description: Metadata of the ServiceAccount of the replicas, for example for a cloud provider’s workload identity.
                  properties:
                    labels:
                      type: object
                      description: Additional labels of the ServiceAccount. At most 32.
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be names of at most 63 characters with an optional DNS prefix, such as "example.com/team"
                        - rule: self.all(key, self[key].matches('^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$'))
                          message: values must be letters, digits, "-", "_" and ".", starting and ending with a letter or digit
                        - rule: self.all(key,
                            !key.matches('^(([^/]*\\.)?sluice\\.dev/.*|app\\.kubernetes\\.io/(name|instance|managed-by)|(statefulset|apps)\\.kubernetes\\.io/.*|controller-revision-hash)$'))
                          message: "may not set labels that the operator or the StatefulSet controller manages: keys under sluice.dev,
                            statefulset.kubernetes.io and apps.kubernetes.io, controller-revision-hash, and
                            app.kubernetes.io/name, instance and managed-by"
                    annotations:
                      type: object
                      description: Additional annotations of the ServiceAccount. At most 32.
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be names of at most 63 characters with an optional DNS prefix, such as "example.com/team"
                        - rule: self.all(key, !key.matches('^(([^/]*\\.)?sluice\\.dev/.*)$'))
                          message: may not set annotations under sluice.dev, which the operator manages
                service:
                  type: object
                  description: Settings of the client Service, which has the name of this resource.
                  properties:
                    type:
                      type: string
                      description: Type of the Service. If unset, ClusterIP.
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                    annotations:
                      type: object
                      description: Additional annotations of the Service. At most 32.
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: keys must be names of at most 63 characters with an optional DNS prefix, such as "example.com/team"
                        - rule: self.all(key, !key.matches('^(([^/]*\\.)?sluice\\.dev/.*)$'))
                          message: may not set annotations under sluice.dev, which the operator manages
                deletionPolicy:
                  type: string
                  description: What happens to the ledger (the record of reserved numbers) when this resource is deleted. Retain, the
                    default, keeps it, so a new SequenceCounter with the same name continues above it. Delete removes
                    the ledger Lease, so a new SequenceCounter issues the same numbers again unless it finds the ledger
                    in an external store.
                  enum:
                    - Retain
                    - Delete
              x-kubernetes-validations:
                - rule: has(self.auth) || (oldSelf.hasValue() && !has(oldSelf.value().auth))
                  message: 'authentication must be configured: set "auth: {jwt: {issuer: …, audience: …, jwksURL: …}}" to require tokens,
                    or "auth: {allowAnonymous: true}" to allow any client that can reach the Service'
                  optionalOldSelf: true
                  fieldPath: .auth
                  reason: FieldValueRequired
                - rule: "!(self.?auth.?allowAnonymous.orValue(false) && !self.?auth.?allowAnonymousExposure.orValue(false) &&
                    (has(self.expose) || self.?service.?type.orValue('ClusterIP') != 'ClusterIP')) ||
                    (oldSelf.hasValue() && oldSelf.value().?auth.?allowAnonymous.orValue(false) &&
                    !oldSelf.value().?auth.?allowAnonymousExposure.orValue(false) && (has(oldSelf.value().expose) ||
                    oldSelf.value().?service.?type.orValue('ClusterIP') != 'ClusterIP'))"
                  message: 'with allowAnonymous, expose and a service type other than ClusterIP admit anyone outside the cluster: use
                    auth.jwt, or set "auth.allowAnonymousExposure: true"'
                  optionalOldSelf: true
                  reason: FieldValueForbidden
                - rule: has(self.channel) || !has(self.maintenance) && !has(self.upgrade)
                  message: "maintenance and upgrade require channel: without a channel, a change to version is applied immediately"
                - rule: "!has(self.upgrade) || self.upgrade != 'InWindow' || has(self.maintenance)"
                  message: upgrade InWindow requires maintenance.windows
                - rule: "!self.counters.exists(c, has(c.subjects)) || (has(self.auth) && has(self.auth.jwt))"
                  message: "subjects of a counter require auth.jwt: clients are identified by their tokens"
                - rule: self.ordering == 'Gapless' || !self.counters.exists(c, has(c.series) || has(c.administrators))
                  message: series and administrators of a counter require ordering Gapless
                - rule: "!self.counters.exists(c, has(c.administrators) || (has(c.series) && c.series.parts.exists(p, has(p.claim)))) ||
                    (has(self.auth) && has(self.auth.jwt))"
                  message: "administrators and the claims of series require auth.jwt: clients are identified by their tokens"
                - rule: "!has(self.limits) || (has(self.auth) && has(self.auth.jwt))"
                  message: "limits require auth.jwt: clients are identified by their tokens"
                - rule: self.ordering != 'Gapless' || !has(self.store.rehearse) || !self.store.rehearse
                  message: "store.rehearse is not allowed with ordering Gapless: the issued numbers are recorded in the store itself"
                - rule: self.ordering != 'Gapless' || self.store.type == 'Postgres'
                  message: ordering Gapless requires store type Postgres, which records each number in a row
                - rule: self.ordering != 'Gapless' || !self.counters.exists(c, (has(c.cycle) && c.cycle))
                  message: "with ordering Gapless no counter may cycle: each number can be recorded only once"
                - rule: self.ordering != 'Gapless' || oldSelf.ordering != 'Gapless' || (has(self.store.postgres) && self.store.postgres ==
                    oldSelf.store.postgres)
                  message: "store may not change while ordering is Gapless: the records of issued numbers and their idempotency keys are
                    not migrated"
                  reason: FieldValueForbidden
            status:
              type: object
              description: Most recently observed state of the SequenceCounter.
              properties:
                observedGeneration:
                  type: integer
                  description: The metadata.generation that this status is based on.
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                conditions:
                  type: array
                  description: Latest observations of the state of the resource. The Ready condition summarizes them.
                  minItems: 0
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    description: One aspect of the current state of the resource.
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                        description: Type of the condition, in CamelCase.
                        minLength: 1
                        maxLength: 316
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                            message: must be CamelCase
                      status:
                        type: string
                        description: "Status of the condition: True, False or Unknown."
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        description: Machine-readable reason for the status of the condition, in CamelCase.
                        minLength: 1
                        maxLength: 1024
                      message:
                        type: string
                        description: Human-readable explanation of the status of the condition.
                        minLength: 0
                        maxLength: 32768
                      lastTransitionTime:
                        type: string
                        description: Time at which the condition last changed from one status to another.
                        format: date-time
                      observedGeneration:
                        type: integer
                        description: The metadata.generation that the condition is based on.
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                replicas:
                  type: integer
                  description: Number of non-terminating pods.
                  minimum: 0
                  maximum: 10000
                  format: int32
                readyReplicas:
                  type: integer
                  description: Number of ready pods.
                  minimum: 0
                  maximum: 10000
                  format: int32
                selector:
                  type: string
                  description: Label selector of the pods in string form, used by autoscalers through the scale subresource.
                  minLength: 0
                  maxLength: 1024
                version:
                  type: string
                  description: Version that all pods are running. Unset while pods run different versions.
                  minLength: 1
                  maxLength: 63
                haltedVersions:
                  type: array
                  description: Versions whose FleetUpgrade halted, until a FleetUpgrade to the same version completes. New resources with
                    upgrade Fleet avoid them.
                  minItems: 0
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    description: A version whose FleetUpgrade halted.
                    required:
                      - version
                      - time
                    properties:
                      version:
                        type: string
                        description: The version.
                        minLength: 1
                        maxLength: 63
                      time:
                        type: string
                        description: Time at which the FleetUpgrade halted.
                        format: date-time
                selectedVersion:
                  type: string
                  description: Version that the release channel selected. Pods may still run an earlier one. Set only with spec.channel.
                  minLength: 1
                  maxLength: 63
                activity:
                  type: object
                  description: When the resource was last used. Activity is the issuing of a number, and is recorded to within an hour.
                  properties:
                    lastTime:
                      type: string
                      description: Time of the last observed activity. Unset if none has been observed.
                      format: date-time
                    observedSince:
                      type: string
                      description: Start of the uninterrupted observation of activity. Earlier activity may be missing from lastTime.
                      format: date-time
                    lastQueryTime:
                      type: string
                      description: "AppDeployment only: time at which spec.activityQuery last returned a result."
                      format: date-time
                exposed:
                  type: object
                  description: External host and path that are routed to this resource.
                  required:
                    - host
                    - path
                    - time
                  properties:
                    host:
                      type: string
                      description: Host name that this resource has claimed.
                      minLength: 1
                      maxLength: 253
                    path:
                      type: string
                      description: URL path prefix that this resource has claimed.
                      minLength: 1
                      maxLength: 256
                    time:
                      type: string
                      description: Time at which this resource claimed the host and path. If several resources conflict, the earliest claim
                        wins.
                      format: date-time
                store:
                  type: string
                  description: "Data store that currently holds the ledger (the record of reserved numbers): Lease, or the type, Secret
                    and table of an external store."
                  minLength: 1
                  maxLength: 400
                ordering:
                  type: string
                  description: Ordering that the replicas provide. It follows spec.ordering when a change has been rolled out.
                  enum:
                    - Unique
                    - Strict
                    - Confirmed
                    - Gapless
                holder:
                  type: string
                  description: Pod that holds the lease and issues numbers, as pod/incarnation. Set only with Strict or Confirmed
                    ordering.
                  minLength: 1
                  maxLength: 320
                epoch:
                  type: string
                  description: Number of times a pod has taken over the ledger (the record of reserved numbers), as a 64-bit decimal
                    string.
                  minLength: 1
                  maxLength: 20
                highWater:
                  type: string
                  description: "High-water mark of the default counter, as a 64-bit decimal string: the highest reserved number. No higher
                    number has been issued. For a cycling counter, it keeps increasing across cycles."
                  minLength: 1
                  maxLength: 20
                remaining:
                  type: string
                  description: Count of numbers that the default counter can still reserve before it is exhausted, as a 64-bit decimal
                    string.
                  minLength: 1
                  maxLength: 20
                counters:
                  type: array
                  description: Status of each counter, sorted by name.
                  minItems: 0
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: Status of one counter, as recorded in the ledger.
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
                        description: Pod that holds the lease and issues the numbers of this counter. Set only with Strict or Confirmed
                          ordering.
                        minLength: 1
                        maxLength: 320
                      epoch:
                        type: string
                        description: Number of times a pod has taken over the ledger of this counter.
                        minLength: 1
                        maxLength: 20
                      highWater:
                        type: string
                        description: "High-water mark: the highest reserved number of this counter. No higher number has been issued. It is 0
                          for a family, whose series count separately."
                        minLength: 1
                        maxLength: 20
                      remaining:
                        type: string
                        description: Count of numbers that this counter can still reserve before it is exhausted.
                        minLength: 1
                        maxLength: 20
                      ledgerUID:
                        type: string
                        description: UID of the ledger. A different UID means that the ledger was recreated.
                        minLength: 1
                        maxLength: 64
              default:
                observedGeneration: 0
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: metadata.name must be at most 40 characters, because pod and Service names are derived from it
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: metadata.name must be lower-case letters, digits and "-", starting with a letter and ending with a letter or
                digit, because it is used as a Service name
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
          description: Ordering guarantee of the issued numbers.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Status of the Ready condition.
        - name: Holder
          type: string
          jsonPath: .status.holder
          description: Pod that holds the lease and issues numbers.
        - name: High-Water
          type: string
          jsonPath: .status.highWater
          description: Highest reserved number of the default counter.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since the resource was created.
        - name: Version
          type: string
          jsonPath: .status.version
          description: Version that is currently running.
          priority: 1
        - name: Epoch
          type: string
          jsonPath: .status.epoch
          description: Number of times a pod has taken over the ledger.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
          priority: 1
