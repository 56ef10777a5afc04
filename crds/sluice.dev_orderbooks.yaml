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
          description: OrderBook runs a price-time priority matching engine as a managed database. Every command is written to a
            journal before it is acknowledged.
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
              description: "Desired state of the order book: its symbols, replication, storage and access settings."
              required:
                - symbols
              properties:
                symbols:
                  type: array
                  description: Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.
                  minItems: 1
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: A tradable instrument.
                    required:
                      - name
                      - tickSize
                      - lotSize
                    properties:
                      name:
                        type: string
                        description: Name of the symbol, for example "BTC-EUR". Must be unique in the list.
                        minLength: 1
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Z0-9]+([._-][A-Z0-9]+)*$')
                            message: must be upper-case letters and digits, with "-", "." or "_" between them, such as "BTC-EUR"
                      tickSize:
                        type: string
                        description: Minimum price increment, as a positive decimal string. Cannot be changed once it is in effect
                          (status.symbols), even after the symbol was delisted.
                        minLength: 1
                        maxLength: 19
                        x-kubernetes-validations:
                          - rule: self.matches('^(0|[1-9][0-9]{0,8})(\\.[0-9]{1,9})?$')
                            message: must be a positive decimal number in quotes with at most 9 digits on each side of the point, such as "0.01"
                          - rule: self.matches('[1-9]')
                            message: must be greater than zero, such as "0.01"
                      lotSize:
                        type: string
                        description: Minimum quantity increment, as a positive decimal string. Cannot be changed once it is in effect
                          (status.symbols), even after the symbol was delisted.
                        minLength: 1
                        maxLength: 19
                        x-kubernetes-validations:
                          - rule: self.matches('^(0|[1-9][0-9]{0,8})(\\.[0-9]{1,9})?$')
                            message: must be a positive decimal number in quotes with at most 9 digits on each side of the point, such as "0.01"
                          - rule: self.matches('[1-9]')
                            message: must be greater than zero, such as "0.01"
                      risk:
                        type: object
                        description: Pre-trade risk limits that apply to each account in this symbol. Limits that are unset are not enforced.
                        properties:
                          maxQuantity:
                            type: string
                            description: Maximum quantity of a single order, as a decimal string.
                            minLength: 1
                            maxLength: 37
                            x-kubernetes-validations:
                              - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; omit the field for no limit
                          maxNotional:
                            type: string
                            description: Maximum notional value (price times quantity) of a single order, as a decimal string.
                            minLength: 1
                            maxLength: 37
                            x-kubernetes-validations:
                              - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; omit the field for no limit
                          maxOpenNotional:
                            type: string
                            description: Maximum total notional value (price times quantity) of an account’s open orders in the symbol, as a decimal
                              string.
                            minLength: 1
                            maxLength: 37
                            x-kubernetes-validations:
                              - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; omit the field for no limit
                          maxPriceDistance:
                            type: string
                            description: Maximum percentage by which a buy order may be priced above, or a sell order below, the last trade price,
                              for example "5%".
                            minLength: 1
                            maxLength: 8
                            x-kubernetes-validations:
                              - rule: self.matches('^[0-9]{1,4}(\\.[0-9]{1,2})?%$')
                                message: must be a percentage in quotes with at most two digits after the point, such as "5%" or "2.5%"
                              - rule: self.matches('[1-9]')
                                message: must be greater than zero; omit the field for no limit
                      baseAsset:
                        type: string
                        description: Asset that is bought and sold. Defaults to the first part of the name. Requires spec.balances, and cannot
                          be changed once it is in effect.
                        minLength: 1
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Z0-9]+$')
                            message: must be 1 to 32 upper-case letters and digits, such as "BTC"
                      quoteAsset:
                        type: string
                        description: Asset in which prices are quoted. Defaults to the second part of the name. Requires spec.balances, and
                          cannot be changed once it is in effect.
                        minLength: 1
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches('^[A-Z0-9]+$')
                            message: must be 1 to 32 upper-case letters and digits, such as "BTC"
                      minQuantity:
                        type: string
                        description: Smallest quantity of an order, and of the visible part of an iceberg order. Requires spec.balances.
                        minLength: 1
                        maxLength: 37
                        x-kubernetes-validations:
                          - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                            message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                          - rule: self.matches('[1-9]')
                            message: must be greater than zero; omit the field for no limit
                      minNotional:
                        type: string
                        description: Smallest value (price times quantity) of an order, and of the visible part of an iceberg order. Requires
                          spec.balances.
                        minLength: 1
                        maxLength: 37
                        x-kubernetes-validations:
                          - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                            message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                          - rule: self.matches('[1-9]')
                            message: must be greater than zero; omit the field for no limit
                      fees:
                        type: object
                        description: Trading fees in this symbol. If unset, trading is free. Requires spec.balances.
                        required:
                          - maker
                          - taker
                        properties:
                          maker:
                            type: string
                            description: Fee of the resting order, as a percentage of what it receives, from "0%" to "10%".
                            minLength: 1
                            maxLength: 8
                            x-kubernetes-validations:
                              - rule: self.matches('^([0-9](\\.[0-9]{1,4})?|10(\\.0{1,4})?)%$')
                                message: must be a percentage from "0%" to "10%" with at most four digits after the point, such as "0.1%"
                          taker:
                            type: string
                            description: Fee of the incoming order, as a percentage of what it receives, from "0%" to "10%".
                            minLength: 1
                            maxLength: 8
                            x-kubernetes-validations:
                              - rule: self.matches('^([0-9](\\.[0-9]{1,4})?|10(\\.0{1,4})?)%$')
                                message: must be a percentage from "0%" to "10%" with at most four digits after the point, such as "0.1%"
                  x-kubernetes-validations:
                    - rule: self.map(a, a.name.replace('-', '').replace('.', '').replace('_', '')).all(n, self.exists_one(b,
                        b.name.replace('-', '').replace('.', '').replace('_', '') == n))
                      message: 'symbol names must differ by more than "-", "." and "_": the Binance-compatible API omits these characters'
                delistedSymbols:
                  type: array
                  description: Symbols that are no longer traded, at most 256. Their open orders are canceled, and their trades and closed
                    orders stay readable. A name may be removed from this list once the order book is ready.
                  minItems: 0
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  items:
                    type: string
                    description: Name of a former symbol.
                    minLength: 1
                    maxLength: 32
                    x-kubernetes-validations:
                      - rule: self.matches('^[A-Z0-9]+([._-][A-Z0-9]+)*$')
                        message: must be upper-case letters and digits, with "-", "." or "_" between them, such as "BTC-EUR"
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
                replicas:
                  type: integer
                  description: "Number of members (pods), an odd number from 1 to 9. Up to five members vote, and an order is acknowledged
                    once a majority of the voters has it on disk. Default: 1."
                  minimum: 1
                  maximum: 9
                  format: int32
                  default: 1
                journal:
                  type: object
                  description: Write-ahead journal that stores every command (such as an order or a cancellation) before it is
                    acknowledged.
                  default:
                    fsync: EveryBatch
                  properties:
                    type:
                      type: string
                      description: "Not needed for a new order book, which always has the replicated log: a Raft log that stores each command
                        on a majority of the members. Replicated converts an order book that runs with a file journal,
                        which restarts it once. File keeps such an order book running unchanged, and has no effect on
                        one that has the replicated log."
                      enum:
                        - File
                        - Replicated
                    fsync:
                      type: string
                      description: "When the journal is flushed to disk. EveryBatch flushes each batch of commands before they are
                        acknowledged. Default: EveryBatch."
                      enum:
                        - EveryBatch
                      default: EveryBatch
                    snapshotEvery:
                      type: integer
                      description: Approximate number of commands (or trades, if there are more) between snapshots, 1000 to 1000000000. This
                        limits how many commands are replayed at startup. If unset, the order book uses its built-in
                        interval, currently 1000000.
                      minimum: 1000
                      maximum: 1000000000
                      format: int32
                storage:
                  type: object
                  description: Persistent volume of each member (pod).
                  default:
                    size: 1Gi
                  properties:
                    size:
                      type: string
                      description: "Size of each volume, as a Kubernetes quantity from 100Mi to 64Ti. Cannot be decreased below
                        status.volumeSize. Default: 1Gi."
                      minLength: 1
                      maxLength: 20
                      default: 1Gi
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('100Mi')) >= 0 && quantity(self).compareTo(quantity('64Ti'))
                            <= 0
                          message: must be a Kubernetes quantity from "100Mi" to "64Ti", such as "10Gi"
                    maxSize:
                      type: string
                      description: Enables automatic growth up to this size. The volumes grow by half whenever the leader’s is 80% full.
                      minLength: 1
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('100Mi')) >= 0 && quantity(self).compareTo(quantity('64Ti'))
                            <= 0
                          message: must be a Kubernetes quantity from "100Mi" to "64Ti", such as "10Gi"
                    storageClassName:
                      type: string
                      description: StorageClass of the volumes. If it was never set, the default StorageClass of the cluster is used. After a
                        change, an order book with at least three members replaces its volumes one at a time.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                  x-kubernetes-validations:
                    - rule: "!has(self.maxSize) || !isQuantity(self.maxSize) || !isQuantity(self.size) ||
                        quantity(self.maxSize).compareTo(quantity(self.size)) >= 0"
                      message: maxSize must be at least size
                limits:
                  type: object
                  description: Order and rate limits, per account and for the order book as a whole.
                  default:
                    maxOrdersPerAccount: 10000
                    ordersPerSecondPerAccount: 1000
                    maxOpenOrders: 250000
                    maxPending: 10000
                  properties:
                    maxOrdersPerAccount:
                      type: integer
                      description: "Maximum number of open orders per account, 1 to 1000000. Default: 10000."
                      minimum: 1
                      maximum: 1000000
                      format: int32
                      default: 10000
                    ordersPerSecondPerAccount:
                      type: integer
                      description: "Maximum number of commands (such as orders or cancellations) per second per account, 1 to 1000000.
                        Default: 1000."
                      minimum: 1
                      maximum: 1000000
                      format: int32
                      default: 1000
                    maxOpenOrders:
                      type: integer
                      description: "Maximum number of open orders across all accounts, 1 to 10000000. The memory request and limit of the
                        order-book container grow with this value. Default: 250000."
                      minimum: 1
                      maximum: 10000000
                      format: int32
                      default: 250000
                    maxPending:
                      type: integer
                      description: "Maximum number of commands waiting to be written to the journal, 1 to 1000000. Further commands are
                        rejected with HTTP 503. Default: 10000."
                      minimum: 1
                      maximum: 1000000
                      format: int32
                      default: 10000
                cpu:
                  type: string
                  description: CPU request of the order-book container, 10m to 64. Defaults to 100m. Its Raft sidecar requests a fifth of
                    that, but at least 50m or all of a smaller value. The requests in spec.pod take precedence.
                  minLength: 1
                  maxLength: 20
                  x-kubernetes-validations:
                    - rule: isQuantity(self) && quantity(self).compareTo(quantity('10m')) >= 0 && quantity(self).compareTo(quantity('64')) <=
                        0
                      message: must be a Kubernetes quantity from "10m" to "64", such as "500m" or "2"
                accounts:
                  type: array
                  description: Per-account overrides of the order, rate and risk limits, and of the fees. At most 1000.
                  minItems: 0
                  maxItems: 1000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: Limits for one account, which override the limits that apply to all accounts.
                    required:
                      - name
                    properties:
                      name:
                        type: string
                        description: "Name of the account: the sub claim of its tokens or, with spec.auth.allowAnonymous, the account name that
                          the client sends."
                        minLength: 1
                        maxLength: 256
                        x-kubernetes-validations:
                          - rule: self.matches('^[!-~]+$')
                            message: must be the name of an account, 1 to 256 visible ASCII characters
                      maxOrders:
                        type: integer
                        description: Maximum number of open orders of this account, 1 to 1000000. Overrides spec.limits.maxOrdersPerAccount.
                        minimum: 1
                        maximum: 1000000
                        format: int32
                      ordersPerSecond:
                        type: integer
                        description: Maximum number of commands (such as orders or cancellations) per second from this account, 1 to 1000000.
                          Overrides spec.limits.ordersPerSecondPerAccount.
                        minimum: 1
                        maximum: 1000000
                        format: int32
                      risk:
                        type: array
                        description: Per-symbol risk limits of this account, which replace those in spec.symbols[].risk. At most 64.
                        minItems: 0
                        maxItems: 64
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - symbol
                        items:
                          type: object
                          description: Risk limits of this account in one symbol, which replace those in spec.symbols[].risk.
                          required:
                            - symbol
                          properties:
                            symbol:
                              type: string
                              description: Name of a symbol in spec.symbols.
                              minLength: 1
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: self.matches('^[A-Z0-9]+([._-][A-Z0-9]+)*$')
                                  message: must be upper-case letters and digits, with "-", "." or "_" between them, such as "BTC-EUR"
                            maxQuantity:
                              type: string
                              description: Maximum quantity of a single order, as a decimal string.
                              minLength: 1
                              maxLength: 37
                              x-kubernetes-validations:
                                - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                  message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; omit the field for no limit
                            maxNotional:
                              type: string
                              description: Maximum notional value (price times quantity) of a single order, as a decimal string.
                              minLength: 1
                              maxLength: 37
                              x-kubernetes-validations:
                                - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                  message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; omit the field for no limit
                            maxOpenNotional:
                              type: string
                              description: Maximum total notional value (price times quantity) of an account’s open orders in the symbol, as a decimal
                                string.
                              minLength: 1
                              maxLength: 37
                              x-kubernetes-validations:
                                - rule: self.matches('^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$')
                                  message: must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; omit the field for no limit
                            maxPriceDistance:
                              type: string
                              description: Maximum percentage by which a buy order may be priced above, or a sell order below, the last trade price,
                                for example "5%".
                              minLength: 1
                              maxLength: 8
                              x-kubernetes-validations:
                                - rule: self.matches('^[0-9]{1,4}(\\.[0-9]{1,2})?%$')
                                  message: must be a percentage in quotes with at most two digits after the point, such as "5%" or "2.5%"
                                - rule: self.matches('[1-9]')
                                  message: must be greater than zero; omit the field for no limit
                      fees:
                        type: array
                        description: Trading fees of this account, which replace those in spec.symbols[].fees. At most 16. Requires
                          spec.balances.
                        minItems: 0
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                        items:
                          type: object
                          description: Trading fees of this account in one symbol, or in all.
                          required:
                            - maker
                            - taker
                          properties:
                            symbol:
                              type: string
                              description: Name of a symbol in spec.symbols. If unset, the fees apply to all other symbols.
                              minLength: 1
                              maxLength: 32
                              x-kubernetes-validations:
                                - rule: self.matches('^[A-Z0-9]+([._-][A-Z0-9]+)*$')
                                  message: must be upper-case letters and digits, with "-", "." or "_" between them, such as "BTC-EUR"
                            maker:
                              type: string
                              description: Fee of the resting order, as a percentage of what it receives, from "0%" to "10%".
                              minLength: 1
                              maxLength: 8
                              x-kubernetes-validations:
                                - rule: self.matches('^([0-9](\\.[0-9]{1,4})?|10(\\.0{1,4})?)%$')
                                  message: must be a percentage from "0%" to "10%" with at most four digits after the point, such as "0.1%"
                            taker:
                              type: string
                              description: Fee of the incoming order, as a percentage of what it receives, from "0%" to "10%".
                              minLength: 1
                              maxLength: 8
                              x-kubernetes-validations:
                                - rule: self.matches('^([0-9](\\.[0-9]{1,4})?|10(\\.0{1,4})?)%$')
                                  message: must be a percentage from "0%" to "10%" with at most four digits after the point, such as "0.1%"
                balances:
                  type: object
                  description: "Enables account balances: an order holds its funds or is rejected, and a trade settles both sides.
                    Balances cannot be disabled again."
                  required:
                    - assets
                  properties:
                    assets:
                      type: array
                      description: Assets that accounts can hold, 2 to 512. An asset cannot be removed once it is in effect.
                      minItems: 2
                      maxItems: 512
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      items:
                        type: object
                        description: An asset that accounts can hold.
                        required:
                          - name
                          - decimals
                        properties:
                          name:
                            type: string
                            description: Name of the asset, such as "BTC".
                            minLength: 1
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches('^[A-Z0-9]+$')
                                message: must be 1 to 32 upper-case letters and digits, such as "BTC"
                          decimals:
                            type: integer
                            description: Number of decimal places of the asset’s deposits, withdrawals and fees, 0 to 18. Trades settle exactly,
                              even if they need more. Cannot be changed once it is in effect.
                            minimum: 0
                            maximum: 18
                            format: int32
                    feeAccount:
                      type: string
                      description: Account that receives the trading fees. If unset, they go to the account "fees", which accepts no client.
                      minLength: 1
                      maxLength: 256
                      x-kubernetes-validations:
                        - rule: self.matches('^[!-~]+$')
                          message: must be the name of an account, 1 to 256 visible ASCII characters
                    allowCancelOpenOrders:
                      type: boolean
                      description: Confirms that enabling balances cancels all open orders, which hold no funds. Required for an order book
                        that has accepted commands without balances.
                    acceptUndatedTransfers:
                      type: boolean
                      description: Deprecated, and rejected unless the version is 1.0. Accepts transfers without createdTime after the first
                        3,000,000, so that a delayed retry can take effect twice. Send createdTime instead.
                binary:
                  type: object
                  description: Enables the binary order entry protocol, for clients that need more throughput than HTTP provides.
                  properties:
                    port:
                      type: integer
                      description: "Service port of the binary protocol, 1 to 65535. Default: 8090."
                      minimum: 1
                      maximum: 65535
                      format: int32
                      default: 8090
                      x-kubernetes-validations:
                        - rule: self != 8080
                          message: "must not be 8080: that is the HTTP port of the Service"
                publish:
                  type: object
                  description: Publishes each trade exactly once to a message broker. Trades are buffered on disk while the broker is
                    unavailable.
                  required:
                    - addresses
                    - subject
                  properties:
                    type:
                      type: string
                      description: "Type of message broker: NATS JetStream, Redis Streams or Apache Kafka. Default: JetStream."
                      enum:
                        - JetStream
                        - Redis
                        - Kafka
                      default: JetStream
                    addresses:
                      type: array
                      description: URLs of the broker. JetStream and Kafka accept 1 to 9 servers of the same cluster; Redis accepts exactly
                        one.
                      minItems: 1
                      maxItems: 9
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        description: URL of a broker server, with scheme, host and optional port.
                        minLength: 1
                        maxLength: 270
                        x-kubernetes-validations:
                          - rule: self.matches('^(nats|tls|redis|rediss|kafka|kafkas)://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:(6553[0-5]|655[0-2][0-9]|65[0-4][0-9]{2}|6[0-4][0-9]{3}|[1-5][0-9]{4}|[1-9][0-9]{0,3}))?$')
                            message: must be nats://, tls:// (NATS with TLS), redis://, rediss:// (Redis with TLS), kafka:// or kafkas:// (Kafka
                              with TLS) with host and port, such as "tls://nats.brokers:4222"; put the user name and
                              password in the credentials Secret
                    subject:
                      type: string
                      description: NATS subject, Redis stream key or Kafka topic that trades are published to. Each order book must use a
                        different one.
                      minLength: 1
                      maxLength: 128
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9_-]+(\\.[A-Za-z0-9_-]+)*$')
                          message: must be words of letters, digits, "_" and "-" joined by ".", such as "trades.spot"
                    accountEvents:
                      type: object
                      description: Also publishes every change to an order, with its account, to a second stream. The trade history and
                        settlement systems consume it.
                      required:
                        - subject
                      properties:
                        subject:
                          type: string
                          description: NATS subject, Redis stream key or Kafka topic for the account events. It must differ from that of the
                            trades.
                          minLength: 1
                          maxLength: 128
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z0-9_-]+(\\.[A-Za-z0-9_-]+)*$')
                              message: must be words of letters, digits, "_" and "-" joined by ".", such as "trades.spot"
                    credentials:
                      type: object
                      description: Secret that holds the broker credentials (a NATS credentials file, or user:password) in the key
                        sluice.dev_broker-credentials. Kafka uses them for SCRAM. If unset, the order book connects
                        without credentials.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Name of a Secret in the same namespace.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                        key:
                          type: string
                          description: "Deprecated: omit this field and store the value in the Secret key sluice.dev_broker-credentials."
                          minLength: 1
                          maxLength: 253
                      x-kubernetes-validations:
                        - rule: "!has(self.key) || (oldSelf.hasValue() && oldSelf.value() == self)"
                          optionalOldSelf: true
                          message: "key is deprecated: omit it and store the value in the Secret key sluice.dev_broker-credentials"
                          reason: FieldValueForbidden
                    ca:
                      type: object
                      description: Secret that holds PEM-encoded CA certificates in the key ca.crt. They are used instead of the system trust
                        store to verify the broker.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Name of a Secret in the same namespace.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                        key:
                          type: string
                          description: "Deprecated: omit this field and store the value in the Secret key ca.crt."
                          minLength: 1
                          maxLength: 253
                      x-kubernetes-validations:
                        - rule: "!has(self.key) || self.key == 'ca.crt' || (oldSelf.hasValue() && oldSelf.value() == self)"
                          optionalOldSelf: true
                          message: "key is deprecated: omit it and store the value in the Secret key ca.crt"
                          reason: FieldValueForbidden
                    clientCertificate:
                      type: object
                      description: Client certificate for a broker that requires mutual TLS. An updated certificate is used for the next
                        connection, without a restart.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: Name of a Secret in the same namespace with the keys tls.crt and tls.key. The Secret must also have the key
                            sluice.dev_broker-client-certificate, with any value, to allow this use.
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                    allowPlaintext:
                      type: boolean
                      description: Allows nats://, redis:// and kafka:// addresses, which do not use TLS. Trades and credentials are then sent
                        unencrypted.
                    stream:
                      type: object
                      description: Settings of each stream that the order book creates on the broker. An existing stream is not modified.
                      default:
                        replicas: 1
                        size: 1Gi
                      properties:
                        replicas:
                          type: integer
                          description: "Number of replicas of the JetStream stream or Kafka topic, 1 to 5. Default: 1."
                          minimum: 1
                          maximum: 5
                          format: int32
                          default: 1
                        size:
                          type: string
                          description: "Maximum size of the stream, as a Kubernetes quantity. When the stream is full, the oldest trades are
                            discarded. Default: 1Gi."
                          minLength: 1
                          maxLength: 20
                          default: 1Gi
                          x-kubernetes-validations:
                            - rule: isQuantity(self) && quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('900Gi'))
                                <= 0
                              message: must be a Kubernetes quantity from "1Mi" to "900Gi", such as "1Gi"
                    outboxSize:
                      type: string
                      description: "Maximum size of the outbox, the on-disk buffer of trades and account events that the broker has not
                        acknowledged, as a Kubernetes quantity. Must be at most half of spec.storage.size. New orders
                        are rejected while the outbox is full. Default: 256Mi."
                      minLength: 1
                      maxLength: 20
                      default: 256Mi
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('900Gi'))
                            <= 0
                          message: must be a Kubernetes quantity from "1Mi" to "900Gi", such as "256Mi"
                  x-kubernetes-validations:
                    - rule: "!has(self.addresses) || (has(self.allowPlaintext) && self.allowPlaintext) || self.addresses.all(a,
                        a.startsWith('tls://') || a.startsWith('rediss://') || a.startsWith('kafkas://')) ||
                        (oldSelf.hasValue() && oldSelf.value().addresses == self.addresses &&
                        has(oldSelf.value().allowPlaintext) == has(self.allowPlaintext))"
                      optionalOldSelf: true
                      message: 'addresses must begin with tls://, rediss:// or kafkas:// (TLS); set "allowPlaintext: true" to send trades and
                        credentials unencrypted'
                      reason: FieldValueForbidden
                    - rule: "!has(self.addresses) || self.type != 'JetStream' || self.addresses.all(a, a.startsWith('nats://')) ||
                        self.addresses.all(a, a.startsWith('tls://'))"
                      message: type JetStream requires addresses that all begin with nats://, or all with tls:// (NATS with TLS)
                    - rule: "!has(self.addresses) || self.type != 'Redis' || (self.addresses.size() == 1 &&
                        self.addresses[0].startsWith('redis'))"
                      message: type Redis requires exactly one address, beginning with redis:// or rediss:// (Redis with TLS)
                    - rule: "!has(self.addresses) || self.type != 'Kafka' || self.addresses.all(a, a.startsWith('kafka://')) ||
                        self.addresses.all(a, a.startsWith('kafkas://'))"
                      message: type Kafka requires addresses that all begin with kafka://, or all with kafkas:// (Kafka with TLS)
                    - rule: "!has(self.ca) || self.addresses.all(a, a.startsWith('tls://') || a.startsWith('rediss://') ||
                        a.startsWith('kafkas://'))"
                      message: "ca requires addresses that begin with tls://, rediss:// or kafkas://: without TLS there is no certificate to
                        verify"
                    - rule: "!has(self.clientCertificate) || (has(self.addresses) && self.addresses.all(a, a.startsWith('tls://') ||
                        a.startsWith('rediss://') || a.startsWith('kafkas://')))"
                      message: clientCertificate requires addresses that begin with tls://, rediss:// or kafkas://
                    - rule: self.stream.replicas == 1 || self.type != 'Redis'
                      message: stream.replicas greater than 1 requires type JetStream or Kafka
                    - rule: "!has(self.accountEvents) || self.accountEvents.subject != self.subject"
                      message: accountEvents.subject must differ from subject
                history:
                  type: object
                  description: Serves the routes of a trade history under the address of the order book, which forwards the requests with
                    their tokens.
                  required:
                    - url
                  properties:
                    url:
                      type: string
                      description: URL of the history, without a path.
                      minLength: 1
                      maxLength: 270
                      x-kubernetes-validations:
                        - rule: self.matches('^https?://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:(6553[0-5]|655[0-2][0-9]|65[0-4][0-9]{2}|6[0-4][0-9]{3}|[1-5][0-9]{4}|[1-9][0-9]{0,3}))?$')
                          message: must be http:// or https:// with a host and an optional port, such as "https://history:8080"
                    caBundle:
                      type: string
                      description: PEM-encoded CA certificates that verify the history instead of the system trust store.
                      minLength: 1
                      maxLength: 32768
                    allowPlaintext:
                      type: boolean
                      description: Allows an http:// URL. Tokens and account data are then sent unencrypted.
                  x-kubernetes-validations:
                    - rule: self.url.startsWith('https://') || (has(self.allowPlaintext) && self.allowPlaintext)
                      message: 'url must begin with https://; set "allowPlaintext: true" to send tokens and account data unencrypted'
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
                apiKeys:
                  type: object
                  description: Lets clients authenticate with signed API keys as well as with tokens. Keys are created and revoked through
                    the API, without a restart. Requires spec.auth.jwt.
                  required:
                    - secretName
                  properties:
                    secretName:
                      type: string
                      description: Name of a Secret in the same namespace whose key sluice.dev_api-key-secret holds at least 32 random bytes.
                        API keys are derived from this value, so changing it invalidates them.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                            digit'
                publicMarketData:
                  type: boolean
                  description: Serves market data to clients without a token or an API key. Disabled if unset. Requires spec.auth.jwt.
                webPage:
                  type: boolean
                  description: Serves a web page for trading at the path / of the HTTP port. The page uses the public API with the
                    credentials of its user. Disabled if unset.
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
                deletionPolicy:
                  type: string
                  description: "What happens to the volumes when this resource is deleted. Retain keeps them. Delete removes them, with
                    all orders and trades. Default: Retain."
                  enum:
                    - Retain
                    - Delete
                  default: Retain
                spread:
                  type: object
                  description: Requires the members (pods) to be spread evenly across topology domains, so that no domain holds a quorum.
                    That takes three domains; with fewer, each gets one member and the others stay Pending. If unset,
                    members are spread evenly across nodes, and across regions and zones on a best-effort basis.
                  properties:
                    topologyKey:
                      type: string
                      description: "Node label whose values identify the topology domains to spread the members across. Default:
                        topology.kubernetes.io/zone."
                      minLength: 1
                      maxLength: 317
                      default: topology.kubernetes.io/zone
                      x-kubernetes-validations:
                        - rule: self.matches('^([a-z0-9.-]+/)?[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$')
                          message: must be a node label such as "topology.kubernetes.io/region"
                backup:
                  type: object
                  description: "Continuous backup: every command is archived within seconds, and snapshots are taken on a schedule."
                  required:
                    - schedule
                    - target
                  properties:
                    schedule:
                      type: string
                      description: Snapshot schedule in five-field cron format, evaluated in UTC.
                      minLength: 1
                      maxLength: 128
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9*/,-]+( [0-9A-Za-z*/,-]+){4}$')
                          message: must be five cron fields, such as "0 * * * *" for every hour
                    target:
                      type: object
                      description: Storage location of the backups. Set exactly one of s3, azure, gcs and volume.
                      properties:
                        s3:
                          type: object
                          description: Location of the backups in an S3-compatible object store.
                          required:
                            - bucket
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
                              description: Prefix for the keys of all backup objects in the bucket.
                              minLength: 0
                              maxLength: 256
                              default: ""
                            endpoint:
                              type: string
                              description: URL of the S3-compatible endpoint. If unset, AWS S3 is used.
                              minLength: 1
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$')
                                  message: must be a URL of scheme, host and port only, such as "https://minio.example:9000"
                            region:
                              type: string
                              description: Region of the bucket, such as "eu-west-1". If unset, requests are signed for us-east-1 and follow
                                redirects.
                              minLength: 1
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9_-]*$')
                                  message: must be a region name, such as "eu-west-1"
                            credentials:
                              type: string
                              description: Source of the S3 credentials. AccessKey, the default, reads an access key from the Secret. SessionToken
                                also reads the key sluice.dev_backup-session-token. PodIdentity uses the pod’s
                                ServiceAccount through IRSA or EKS Pod Identity.
                              enum:
                                - AccessKey
                                - SessionToken
                                - PodIdentity
                            roleArn:
                              type: string
                              description: IAM role for IRSA. The operator sets it as the eks.amazonaws.com/role-arn annotation of the ServiceAccount.
                              minLength: 1
                              maxLength: 2048
                              x-kubernetes-validations:
                                - rule: self.matches('^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$')
                                  message: must be the ARN of an IAM role, such as "arn:aws:iam::111122223333:role/books"
                            secretName:
                              type: string
                              description: "Name of a Secret in the same namespace that holds the S3 credentials in the keys
                                sluice.dev_backup-access-key-id and sluice.dev_backup-secret-access-key. If the endpoint
                                uses a private CA, add its certificate in the key ca.crt. With credentials PodIdentity,
                                the Secret need not exist. Default: sluice-backup."
                              minLength: 1
                              maxLength: 253
                              default: sluice-backup
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                          x-kubernetes-validations:
                            - rule: "!has(self.roleArn) || has(self.credentials) && self.credentials == 'PodIdentity'"
                              message: roleArn requires credentials PodIdentity
                        azure:
                          type: object
                          description: Location of the backups in Azure Blob Storage.
                          required:
                            - storageAccount
                            - container
                          properties:
                            storageAccount:
                              type: string
                              description: Name of the storage account.
                              minLength: 3
                              maxLength: 24
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]+$')
                                  message: "must be a storage account name: 3 to 24 lower-case letters and digits"
                            container:
                              type: string
                              description: Name of the blob container.
                              minLength: 3
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]+(-[a-z0-9]+)*$')
                                  message: 'must be a container name: 3 to 63 lower-case letters, digits and single "-"'
                            prefix:
                              type: string
                              description: Prefix for the names of all backup blobs in the container.
                              minLength: 0
                              maxLength: 256
                              default: ""
                            endpoint:
                              type: string
                              description: URL of the Blob service. Defaults to https://<storageAccount>.blob.core.windows.net.
                              minLength: 1
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[a-z0-9]+)?$')
                                  message: must be the URL of a Blob service, such as "https://books.blob.core.usgovcloudapi.net"
                            credentials:
                              type: string
                              description: Source of the Azure credentials. AccountKey, the default, and SASToken read the Secret. WorkloadIdentity
                                uses the pod’s ServiceAccount through Microsoft Entra Workload ID.
                              enum:
                                - AccountKey
                                - SASToken
                                - WorkloadIdentity
                            clientID:
                              type: string
                              description: Client ID of the managed identity or application. The operator sets it as the
                                azure.workload.identity/client-id annotation of the ServiceAccount.
                              minLength: 1
                              maxLength: 36
                              x-kubernetes-validations:
                                - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                                  message: must be a GUID, such as "00001111-aaaa-2222-bbbb-3333cccc4444"
                            secretName:
                              type: string
                              description: "Name of a Secret in the same namespace that holds the account key in sluice.dev_backup-azure-account-key,
                                or the shared access signature in sluice.dev_backup-azure-sas-token. If the endpoint
                                uses a private CA, add its certificate in the key ca.crt. With credentials
                                WorkloadIdentity, the Secret need not exist. Default: sluice-backup."
                              minLength: 1
                              maxLength: 253
                              default: sluice-backup
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                          x-kubernetes-validations:
                            - rule: has(self.clientID) == (has(self.credentials) && self.credentials == 'WorkloadIdentity')
                              message: clientID must be set if, and only if, credentials is WorkloadIdentity
                            - rule: "!has(self.endpoint) || !(has(self.credentials) && self.credentials == 'WorkloadIdentity') ||
                                self.endpoint.matches('^https://[a-z0-9.-]+[.]blob[.](core[.](windows[.]net|usgovclouda\
                                pi[.]net|chinacloudapi[.]cn)|storage[.]azure[.]net)$')"
                              message: with credentials WorkloadIdentity, endpoint must be an https:// endpoint of Azure, such as
                                "https://books.blob.core.usgovcloudapi.net"
                        gcs:
                          type: object
                          description: Location of the backups in Google Cloud Storage.
                          required:
                            - bucket
                          properties:
                            bucket:
                              type: string
                              description: Name of the bucket.
                              minLength: 3
                              maxLength: 222
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9][a-z0-9._-]*[a-z0-9]$')
                                  message: 'must be a bucket name: 3 to 222 lower-case letters, digits, ".", "_" and "-"'
                            prefix:
                              type: string
                              description: Prefix for the names of all backup objects in the bucket.
                              minLength: 0
                              maxLength: 256
                              default: ""
                            endpoint:
                              type: string
                              description: URL of the JSON API. Defaults to https://storage.googleapis.com.
                              minLength: 1
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$')
                                  message: must be a URL of scheme, host and port only, such as "https://storage.europe-west3.rep.googleapis.com"
                            credentials:
                              type: string
                              description: Source of the Google Cloud credentials. ServiceAccountKey, the default, reads the Secret. WorkloadIdentity
                                uses the pod’s ServiceAccount through Workload Identity Federation for GKE.
                              enum:
                                - ServiceAccountKey
                                - WorkloadIdentity
                            serviceAccountEmail:
                              type: string
                              description: IAM service account to impersonate. The operator sets it as the iam.gke.io/gcp-service-account annotation
                                of the ServiceAccount. If unset, grant access to the Kubernetes ServiceAccount itself.
                              minLength: 1
                              maxLength: 254
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9-]+@[a-z0-9.-]+[.]gserviceaccount[.]com$')
                                  message: must be the email address of an IAM service account, such as "books@shop.iam.gserviceaccount.com"
                            secretName:
                              type: string
                              description: "Name of a Secret in the same namespace that holds a service account key in JSON format in
                                sluice.dev_backup-gcs-service-account-key. If the endpoint uses a private CA, add its
                                certificate in the key ca.crt. With credentials WorkloadIdentity, the Secret need not
                                exist. Default: sluice-backup."
                              minLength: 1
                              maxLength: 253
                              default: sluice-backup
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                          x-kubernetes-validations:
                            - rule: "!has(self.serviceAccountEmail) || has(self.credentials) && self.credentials == 'WorkloadIdentity'"
                              message: serviceAccountEmail requires credentials WorkloadIdentity
                            - rule: "!has(self.endpoint) || !(has(self.credentials) && self.credentials == 'WorkloadIdentity') ||
                                self.endpoint.matches('^https://storage([.][a-z0-9-]+[.]rep|-[a-z0-9]+[.]p)?[.]googleap\
                                is[.]com$')"
                              message: with credentials WorkloadIdentity, endpoint must be the global, a regional or a Private Service Connect
                                endpoint of Cloud Storage
                        volume:
                          type: object
                          description: Location of the backups on a persistent volume in this cluster.
                          required:
                            - claimName
                          properties:
                            claimName:
                              type: string
                              description: Name of a PersistentVolumeClaim in the same namespace that holds the backups.
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                      x-kubernetes-validations:
                        - rule: "[has(self.s3), has(self.azure), has(self.gcs), has(self.volume)].exists_one(isSet, isSet)"
                          message: must have exactly one of s3, azure, gcs and volume
                    initialVolumeSize:
                      type: string
                      description: If set, the operator creates the PersistentVolumeClaim of target.volume with this size and the StorageClass
                        of spec.storage, unless it exists. The operator never changes or deletes that claim. From 100Mi
                        to 64Ti.
                      minLength: 1
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).compareTo(quantity('100Mi')) >= 0 && quantity(self).compareTo(quantity('64Ti'))
                            <= 0
                          message: must be a Kubernetes quantity from "100Mi" to "64Ti", such as "10Gi"
                    encryption:
                      type: object
                      description: Client-side encryption of the backups. Data is encrypted with AES-256-GCM before it leaves the pod.
                      required:
                        - secretName
                      properties:
                        secretName:
                          type: string
                          description: "Name of a Secret in the same namespace that holds the encryption key, at least 32 random characters, in
                            the key sluice.dev_backup-encryption-key. Keep a copy outside the cluster: backups cannot be
                            restored without it."
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                digit'
                    previousKeys:
                      type: array
                      description: Earlier encryption keys, used only to read older backups. At most 16.
                      minItems: 0
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        description: An earlier encryption key.
                        required:
                          - secretName
                        properties:
                          secretName:
                            type: string
                            description: Name of a Secret in the same namespace that holds the key in sluice.dev_backup-encryption-key.
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                  digit'
                    retentionDays:
                      type: integer
                      description: "Retention period of the backups, 1 to 3650 days. The order book can be restored to any point in time
                        within this period. Default: 30."
                      minimum: 1
                      maximum: 3650
                      format: int32
                      default: 30
                    verify:
                      type: boolean
                      description: "Whether to verify each backup by restoring its snapshot and the commands that precede it, and comparing
                        the result with the live order book. Default: true."
                      default: true
                    fenceTimeoutSeconds:
                      type: integer
                      description: How long an order book with a standby accepts commands after the last renewal of its lease in the backup
                        target, from 60 to 3600. A promotion waits at least as long, so two sites never accept orders at
                        once. If unset, it is 60. With 0, the order book never stops for its backup target, and both
                        sites can accept orders after a promotion. It has no effect without a standby.
                      minimum: 0
                      maximum: 3600
                      format: int32
                    pod:
                      type: object
                      description: Settings of the backup pod. A field that is not set is inherited from spec.pod, except for resources,
                        topologySpreadConstraints, and pod affinity and anti-affinity.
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
                          description: Compute resources of the backup container. Each value replaces the operator’s default for that value only.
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
                      description: Metadata of the ServiceAccount of the backup pod, for example for a cloud provider’s workload identity.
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
                  x-kubernetes-validations:
                    - rule: "!has(self.target) || (!has(self.target.s3) || !has(self.target.s3.endpoint) ||
                        self.target.s3.endpoint.startsWith('https://')) && (!has(self.target.azure) ||
                        !has(self.target.azure.endpoint) || self.target.azure.endpoint.startsWith('https://')) &&
                        (!has(self.target.gcs) || !has(self.target.gcs.endpoint) ||
                        self.target.gcs.endpoint.startsWith('https://')) || has(self.encryption)"
                      message: "backups would be sent unencrypted over http://: use an https:// endpoint or set encryption"
                    - rule: "!has(self.initialVolumeSize) || has(self.target.volume)"
                      message: initialVolumeSize requires target.volume
                    - rule: "!has(self.fenceTimeoutSeconds) || self.fenceTimeoutSeconds == 0 || self.fenceTimeoutSeconds >= 60"
                      message: fenceTimeoutSeconds must be 0, or from 60 to 3600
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
                bootstrap:
                  type: object
                  description: Source of the initial data of a new order book. Can be set only at creation, and corrected only until the
                    restore has completed.
                  required:
                    - recovery
                  properties:
                    recovery:
                      type: object
                      description: Restores the initial data from the backups of another OrderBook, or of a deleted OrderBook with the same
                        name. Set toTime or toSequence for point-in-time recovery; otherwise everything in the backups
                        is restored.
                      required:
                        - orderBookName
                      properties:
                        orderBookName:
                          type: string
                          description: Name of the OrderBook whose backups are restored. If that OrderBook no longer exists, also set target.
                          minLength: 1
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                              message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                        namespace:
                          type: string
                          description: Namespace of the OrderBook whose backups are restored. Defaults to the namespace of this resource. Requires
                            target.
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                              message: must be lower-case letters, digits and "-", starting and ending with a letter or digit
                        uid:
                          type: string
                          description: UID of the backups to restore, from status.backup.uid of the source. Required when the target holds several
                            histories under the name; the Ready condition then lists them.
                          minLength: 1
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9-]*$')
                              message: 'must be a UID as shown in status.backup.uid: letters, digits and "-"'
                        target:
                          type: object
                          description: Storage location of the backups. Set exactly one of s3, azure, gcs and volume.
                          properties:
                            s3:
                              type: object
                              description: Location of the backups in an S3-compatible object store.
                              required:
                                - bucket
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
                                  description: Prefix for the keys of all backup objects in the bucket.
                                  minLength: 0
                                  maxLength: 256
                                  default: ""
                                endpoint:
                                  type: string
                                  description: URL of the S3-compatible endpoint. If unset, AWS S3 is used.
                                  minLength: 1
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$')
                                      message: must be a URL of scheme, host and port only, such as "https://minio.example:9000"
                                region:
                                  type: string
                                  description: Region of the bucket, such as "eu-west-1". If unset, requests are signed for us-east-1 and follow
                                    redirects.
                                  minLength: 1
                                  maxLength: 63
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9_-]*$')
                                      message: must be a region name, such as "eu-west-1"
                                credentials:
                                  type: string
                                  description: Source of the S3 credentials. AccessKey, the default, reads an access key from the Secret. SessionToken
                                    also reads the key sluice.dev_backup-session-token. PodIdentity uses the pod’s
                                    ServiceAccount through IRSA or EKS Pod Identity.
                                  enum:
                                    - AccessKey
                                    - SessionToken
                                    - PodIdentity
                                roleArn:
                                  type: string
                                  description: IAM role for IRSA. The operator sets it as the eks.amazonaws.com/role-arn annotation of the ServiceAccount.
                                  minLength: 1
                                  maxLength: 2048
                                  x-kubernetes-validations:
                                    - rule: self.matches('^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$')
                                      message: must be the ARN of an IAM role, such as "arn:aws:iam::111122223333:role/books"
                                secretName:
                                  type: string
                                  description: "Name of a Secret in the same namespace that holds the S3 credentials in the keys
                                    sluice.dev_backup-access-key-id and sluice.dev_backup-secret-access-key. If the
                                    endpoint uses a private CA, add its certificate in the key ca.crt. With credentials
                                    PodIdentity, the Secret need not exist. Default: sluice-backup."
                                  minLength: 1
                                  maxLength: 253
                                  default: sluice-backup
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                        digit'
                              x-kubernetes-validations:
                                - rule: "!has(self.roleArn) || has(self.credentials) && self.credentials == 'PodIdentity'"
                                  message: roleArn requires credentials PodIdentity
                            azure:
                              type: object
                              description: Location of the backups in Azure Blob Storage.
                              required:
                                - storageAccount
                                - container
                              properties:
                                storageAccount:
                                  type: string
                                  description: Name of the storage account.
                                  minLength: 3
                                  maxLength: 24
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]+$')
                                      message: "must be a storage account name: 3 to 24 lower-case letters and digits"
                                container:
                                  type: string
                                  description: Name of the blob container.
                                  minLength: 3
                                  maxLength: 63
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]+(-[a-z0-9]+)*$')
                                      message: 'must be a container name: 3 to 63 lower-case letters, digits and single "-"'
                                prefix:
                                  type: string
                                  description: Prefix for the names of all backup blobs in the container.
                                  minLength: 0
                                  maxLength: 256
                                  default: ""
                                endpoint:
                                  type: string
                                  description: URL of the Blob service. Defaults to https://<storageAccount>.blob.core.windows.net.
                                  minLength: 1
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[a-z0-9]+)?$')
                                      message: must be the URL of a Blob service, such as "https://books.blob.core.usgovcloudapi.net"
                                credentials:
                                  type: string
                                  description: Source of the Azure credentials. AccountKey, the default, and SASToken read the Secret. WorkloadIdentity
                                    uses the pod’s ServiceAccount through Microsoft Entra Workload ID.
                                  enum:
                                    - AccountKey
                                    - SASToken
                                    - WorkloadIdentity
                                clientID:
                                  type: string
                                  description: Client ID of the managed identity or application. The operator sets it as the
                                    azure.workload.identity/client-id annotation of the ServiceAccount.
                                  minLength: 1
                                  maxLength: 36
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')
                                      message: must be a GUID, such as "00001111-aaaa-2222-bbbb-3333cccc4444"
                                secretName:
                                  type: string
                                  description: "Name of a Secret in the same namespace that holds the account key in sluice.dev_backup-azure-account-key,
                                    or the shared access signature in sluice.dev_backup-azure-sas-token. If the endpoint
                                    uses a private CA, add its certificate in the key ca.crt. With credentials
                                    WorkloadIdentity, the Secret need not exist. Default: sluice-backup."
                                  minLength: 1
                                  maxLength: 253
                                  default: sluice-backup
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                        digit'
                              x-kubernetes-validations:
                                - rule: has(self.clientID) == (has(self.credentials) && self.credentials == 'WorkloadIdentity')
                                  message: clientID must be set if, and only if, credentials is WorkloadIdentity
                                - rule: "!has(self.endpoint) || !(has(self.credentials) && self.credentials == 'WorkloadIdentity') ||
                                    self.endpoint.matches('^https://[a-z0-9.-]+[.]blob[.](core[.](windows[.]net|usgovcl\
                                    oudapi[.]net|chinacloudapi[.]cn)|storage[.]azure[.]net)$')"
                                  message: with credentials WorkloadIdentity, endpoint must be an https:// endpoint of Azure, such as
                                    "https://books.blob.core.usgovcloudapi.net"
                            gcs:
                              type: object
                              description: Location of the backups in Google Cloud Storage.
                              required:
                                - bucket
                              properties:
                                bucket:
                                  type: string
                                  description: Name of the bucket.
                                  minLength: 3
                                  maxLength: 222
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9][a-z0-9._-]*[a-z0-9]$')
                                      message: 'must be a bucket name: 3 to 222 lower-case letters, digits, ".", "_" and "-"'
                                prefix:
                                  type: string
                                  description: Prefix for the names of all backup objects in the bucket.
                                  minLength: 0
                                  maxLength: 256
                                  default: ""
                                endpoint:
                                  type: string
                                  description: URL of the JSON API. Defaults to https://storage.googleapis.com.
                                  minLength: 1
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: self.matches('^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$')
                                      message: must be a URL of scheme, host and port only, such as "https://storage.europe-west3.rep.googleapis.com"
                                credentials:
                                  type: string
                                  description: Source of the Google Cloud credentials. ServiceAccountKey, the default, reads the Secret. WorkloadIdentity
                                    uses the pod’s ServiceAccount through Workload Identity Federation for GKE.
                                  enum:
                                    - ServiceAccountKey
                                    - WorkloadIdentity
                                serviceAccountEmail:
                                  type: string
                                  description: IAM service account to impersonate. The operator sets it as the iam.gke.io/gcp-service-account annotation
                                    of the ServiceAccount. If unset, grant access to the Kubernetes ServiceAccount
                                    itself.
                                  minLength: 1
                                  maxLength: 254
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9-]+@[a-z0-9.-]+[.]gserviceaccount[.]com$')
                                      message: must be the email address of an IAM service account, such as "books@shop.iam.gserviceaccount.com"
                                secretName:
                                  type: string
                                  description: "Name of a Secret in the same namespace that holds a service account key in JSON format in
                                    sluice.dev_backup-gcs-service-account-key. If the endpoint uses a private CA, add
                                    its certificate in the key ca.crt. With credentials WorkloadIdentity, the Secret
                                    need not exist. Default: sluice-backup."
                                  minLength: 1
                                  maxLength: 253
                                  default: sluice-backup
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                        digit'
                              x-kubernetes-validations:
                                - rule: "!has(self.serviceAccountEmail) || has(self.credentials) && self.credentials == 'WorkloadIdentity'"
                                  message: serviceAccountEmail requires credentials WorkloadIdentity
                                - rule: "!has(self.endpoint) || !(has(self.credentials) && self.credentials == 'WorkloadIdentity') ||
                                    self.endpoint.matches('^https://storage([.][a-z0-9-]+[.]rep|-[a-z0-9]+[.]p)?[.]goog\
                                    leapis[.]com$')"
                                  message: with credentials WorkloadIdentity, endpoint must be the global, a regional or a Private Service Connect
                                    endpoint of Cloud Storage
                            volume:
                              type: object
                              description: Location of the backups on a persistent volume in this cluster.
                              required:
                                - claimName
                              properties:
                                claimName:
                                  type: string
                                  description: Name of a PersistentVolumeClaim in the same namespace that holds the backups.
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                        digit'
                          x-kubernetes-validations:
                            - rule: "[has(self.s3), has(self.azure), has(self.gcs), has(self.volume)].exists_one(isSet, isSet)"
                              message: must have exactly one of s3, azure, gcs and volume
                        encryption:
                          type: object
                          description: Client-side encryption of the backups. Data is encrypted with AES-256-GCM before it leaves the pod.
                          required:
                            - secretName
                          properties:
                            secretName:
                              type: string
                              description: "Name of a Secret in the same namespace that holds the encryption key, at least 32 random characters, in
                                the key sluice.dev_backup-encryption-key. Keep a copy outside the cluster: backups
                                cannot be restored without it."
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                    digit'
                        previousKeys:
                          type: array
                          description: Earlier encryption keys, used only to read older backups. At most 16.
                          minItems: 0
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items:
                            type: object
                            description: An earlier encryption key.
                            required:
                              - secretName
                            properties:
                              secretName:
                                type: string
                                description: Name of a Secret in the same namespace that holds the key in sluice.dev_backup-encryption-key.
                                minLength: 1
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    message: 'must be the name of an object: lower-case letters, digits, "-" and ".", starting and ending with a letter or
                                      digit'
                        standby:
                          type: boolean
                          description: Whether the order book follows the backups continuously and accepts no orders until it is promoted with
                            kubectl sluice book promote. Promotion fences the source. Requires uid, and target.s3,
                            target.azure or target.gcs.
                        toSequence:
                          type: string
                          description: Sequence number of the last command to restore, as a 64-bit decimal string. Cannot be combined with toTime.
                            If neither is set, recovery continues to the latest backed-up command.
                          minLength: 1
                          maxLength: 20
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9]+$')
                              message: must be a whole number in quotes
                        toTime:
                          type: string
                          description: Point in time to restore to, in RFC 3339 format. Cannot be combined with toSequence. If neither is set,
                            recovery continues to the latest backed-up command.
                          format: date-time
                      x-kubernetes-validations:
                        - rule: has(self.target) || !has(self.__namespace__) && !has(self.encryption)
                          message: "target is required when namespace or encryption is set: without target, the backup settings are read from the
                            named OrderBook in this namespace"
                        - rule: "!has(self.target) || (!has(self.target.s3) || !has(self.target.s3.endpoint) ||
                            self.target.s3.endpoint.startsWith('https://')) && (!has(self.target.azure) ||
                            !has(self.target.azure.endpoint) || self.target.azure.endpoint.startsWith('https://')) &&
                            (!has(self.target.gcs) || !has(self.target.gcs.endpoint) ||
                            self.target.gcs.endpoint.startsWith('https://')) || has(self.encryption)"
                          message: "backups would be sent unencrypted over http://: use an https:// endpoint or set encryption"
                        - rule: "!has(self.standby) || !self.standby || has(self.uid) && has(self.target) && !has(self.target.volume)"
                          message: standby requires target.s3, target.azure or target.gcs, and uid from status.backup.uid of the primary
                        - rule: "!has(self.standby) || !self.standby || !has(self.toSequence) && !has(self.toTime)"
                          message: "standby may not be combined with toSequence or toTime: a standby follows the latest backups"
                        - rule: "!(has(self.toSequence) && has(self.toTime))"
                          message: may have at most one of toSequence and toTime
                suspend:
                  type: boolean
                  description: Keeps the order book hibernated, also before its first start. Ready is then True, as for a resource that is
                    scaled to zero.
                hibernation:
                  type: object
                  description: Hibernation stops the pods of an idle order book and keeps its volumes. To resume, set the sluice.dev/wake
                    annotation to the current time in RFC 3339 format.
                  required:
                    - afterIdleSeconds
                  properties:
                    afterIdleSeconds:
                      type: integer
                      description: How long the order book must receive no commands (such as orders or cancellations) before it hibernates, 60
                        to 31536000 seconds.
                      minimum: 60
                      maximum: 31536000
                      format: int32
                pod:
                  type: object
                  description: Resources, scheduling and metadata of the members’ pods. A change replaces the pods.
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
                      description: Compute resources of the order-book container and of the init container that restores a backup. Each value
                        replaces the operator’s default for that value only.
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
                    sidecarResources:
                      type: object
                      description: Compute resources of the Raft sidecar. Each value replaces the operator’s default for that value only.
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
                serviceAccount:
                  type: object
                  description: Metadata of the ServiceAccount of the members, for example for a cloud provider’s workload identity.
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
                - rule: oldSelf.symbols.all(o, self.symbols.exists(n, n.name == o.name) || has(self.delistedSymbols) && o.name in
                    self.delistedSymbols)
                  message: "a symbol may not be removed: to delist it and cancel its orders, add its name to delistedSymbols"
                  reason: FieldValueForbidden
                - rule: "!has(self.delistedSymbols) || self.symbols.all(s, !(s.name in self.delistedSymbols))"
                  message: a symbol may not be in both symbols and delistedSymbols
                - rule: has(self.channel) || !has(self.maintenance) && !has(self.upgrade)
                  message: "maintenance and upgrade require channel: without a channel, a change to version is applied immediately"
                - rule: "!has(self.upgrade) || self.upgrade != 'InWindow' || has(self.maintenance)"
                  message: upgrade InWindow requires maintenance.windows
                - rule: "!has(self.apiKeys) || has(self.auth) && has(self.auth.jwt)"
                  message: "apiKeys requires auth.jwt: an administrator needs a token to create keys"
                - rule: "!has(self.publicMarketData) || !self.publicMarketData || has(self.auth) && has(self.auth.jwt)"
                  message: "publicMarketData requires auth.jwt: with allowAnonymous, market data is already public"
                - rule: has(self.balances) || self.symbols.all(s, !has(s.baseAsset) && !has(s.quoteAsset) && !has(s.fees))
                  message: baseAsset, quoteAsset and fees of a symbol require balances
                - rule: has(self.balances) || !has(self.accounts) || self.accounts.all(a, !has(a.fees))
                  message: the fees of an account require balances
                - rule: "!has(self.bootstrap) || has(oldSelf.bootstrap)"
                  message: "bootstrap may not be added later: it is used only when the OrderBook is created"
                  reason: FieldValueForbidden
                - rule: self.replicas % 2 == 1
                  message: "replicas must be odd: an even number of members tolerates no more failures than the next lower odd number"
                - rule: "!has(self.spread) || self.replicas > 1"
                  message: spread requires more than one replica
                - rule: "!has(self.spread) || !has(self.pod) || !has(self.pod.topologySpreadConstraints)"
                  message: may have only one of spread and pod.topologySpreadConstraints
                - rule: "!has(self.publish) || !isQuantity(self.publish.outboxSize) || !isQuantity(self.storage.size) ||
                    quantity(self.publish.outboxSize).add(quantity(self.publish.outboxSize)).compareTo(quantity(self.st\
                    orage.size)) <= 0"
                  message: "publish.outboxSize must be at most half of storage.size: the journal is on the same volume"
            status:
              type: object
              description: Most recently observed state of the OrderBook.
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
                  description: When the resource was last used. Activity is a command in the journal, such as an order or a cancellation.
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
                leader:
                  type: string
                  description: Pod name of the current leader, the member that processes orders.
                  minLength: 1
                  maxLength: 253
                epoch:
                  type: string
                  description: Leader epoch, as a 64-bit decimal string. It increases each time a leader takes over.
                  minLength: 1
                  maxLength: 20
                sequence:
                  type: string
                  description: Sequence number of the last acknowledged command, as a 64-bit decimal string.
                  minLength: 1
                  maxLength: 20
                lag:
                  type: string
                  description: "Replication lag: the number of commands by which the slowest member trails the leader, as a 64-bit decimal
                    string."
                  minLength: 1
                  maxLength: 20
                tradesWaiting:
                  type: string
                  description: Number of trades that the message broker has not yet acknowledged, as a 64-bit decimal string. Present only
                    when spec.publish is set.
                  minLength: 1
                  maxLength: 20
                members:
                  type: array
                  description: Members (pods) of the order book, sorted by name.
                  minItems: 0
                  maxItems: 9
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    description: Status of one member (pod) of the order book.
                    required:
                      - name
                      - role
                      - ready
                    properties:
                      name:
                        type: string
                        description: Name of the member’s pod.
                        minLength: 1
                        maxLength: 253
                      role:
                        type: string
                        description: Current role of the member. Starting means that its pod is not ready; Unknown means that it is ready but no
                          role has been reported for it.
                        enum:
                          - Leader
                          - Follower
                          - Starting
                          - Unknown
                      ready:
                        type: boolean
                        description: Whether the member is ready to serve requests.
                      votes:
                        type: boolean
                        description: Whether the member is a Raft voter, which counts toward the majority needed to acknowledge an order. At
                          most five members vote.
                      version:
                        type: string
                        description: Order book version that the member runs.
                        minLength: 1
                        maxLength: 63
                      sequence:
                        type: string
                        description: Sequence number of the last command in the member’s journal.
                        minLength: 1
                        maxLength: 20
                      lag:
                        type: string
                        description: Number of commands by which the member trails the leader.
                        minLength: 1
                        maxLength: 20
                      node:
                        type: string
                        description: Name of the node that the member runs on.
                        minLength: 1
                        maxLength: 253
                      region:
                        type: string
                        description: Region of the member’s node. Set only if the cluster copies node topology labels to pods.
                        minLength: 1
                        maxLength: 63
                      zone:
                        type: string
                        description: Zone of the member’s node. Set only if the cluster copies node topology labels to pods.
                        minLength: 1
                        maxLength: 63
                      diskUsed:
                        type: integer
                        description: Percentage of the member’s volume that is in use.
                        minimum: 0
                        maximum: 100
                        format: int32
                      readinessLosses:
                        type: array
                        description: Most recent times, within 10 minutes, at which the member’s pod became unready while all other members
                          stayed ready.
                        minItems: 0
                        maxItems: 3
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          description: Time at which the pod became unready.
                          format: date-time
                suspectNodes:
                  type: array
                  description: Nodes on which a member showed signs of a node failure in the last 10 minutes.
                  minItems: 0
                  maxItems: 9
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - node
                  items:
                    type: object
                    description: A node that shows signs of failure.
                    required:
                      - node
                      - reason
                      - evidence
                      - lastObservedTime
                    properties:
                      node:
                        type: string
                        description: Name of the node.
                        minLength: 1
                        maxLength: 253
                      reason:
                        type: string
                        description: The signal that was observed.
                        enum:
                          - SlowDisk
                          - DiskErrors
                          - ReadinessFlapping
                      evidence:
                        type: string
                        description: The observation, with the member that it concerns.
                        minLength: 1
                        maxLength: 512
                      lastObservedTime:
                        type: string
                        description: Time at which the signal was last observed, to within a minute.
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
                volumeSize:
                  type: string
                  description: Size of the smallest volume, as a Kubernetes quantity. Absent until a claim is bound.
                  minLength: 1
                  maxLength: 32
                timeline:
                  type: integer
                  description: Number of the current history. It is absent for the first, and increases with each accepted data loss,
                    restore in place and demotion.
                  minimum: 2
                  maximum: 999999
                  format: int32
                symbols:
                  type: object
                  description: The tick and lot sizes that are in effect and can no longer be changed, for at most 1024 listed and
                    delisted symbols. A symbol is added once all members have run with it.
                  required:
                    - tickSizes
                    - lotSizes
                  properties:
                    tickSizes:
                      type: object
                      description: Tick size by symbol name.
                      maxProperties: 1024
                      additionalProperties:
                        type: string
                        maxLength: 19
                    lotSizes:
                      type: object
                      description: Lot size by symbol name.
                      maxProperties: 1024
                      additionalProperties:
                        type: string
                        maxLength: 19
                balances:
                  type: object
                  description: The settings for balances that are in effect and can no longer be changed. Present once all members have
                    run with spec.balances.
                  required:
                    - assets
                    - symbols
                  properties:
                    assets:
                      type: array
                      description: Assets in effect.
                      minItems: 0
                      maxItems: 512
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      items:
                        type: object
                        description: An asset in effect.
                        required:
                          - name
                          - decimals
                        properties:
                          name:
                            type: string
                            description: Name of the asset.
                            minLength: 1
                            maxLength: 32
                          decimals:
                            type: integer
                            description: Number of decimal places of the asset’s amounts.
                            minimum: 0
                            maximum: 18
                            format: int32
                    symbols:
                      type: array
                      description: Assets of each listed or delisted symbol.
                      minItems: 0
                      maxItems: 1024
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      items:
                        type: object
                        description: The assets of one symbol.
                        required:
                          - name
                          - baseAsset
                          - quoteAsset
                        properties:
                          name:
                            type: string
                            description: Name of the symbol.
                            minLength: 1
                            maxLength: 32
                          baseAsset:
                            type: string
                            description: Asset that is bought and sold.
                            minLength: 1
                            maxLength: 32
                          quoteAsset:
                            type: string
                            description: Asset in which prices are quoted.
                            minLength: 1
                            maxLength: 32
                recovery:
                  type: object
                  description: Progress and result of the restore that spec.bootstrap or the last transition requested.
                  required:
                    - phase
                  properties:
                    phase:
                      type: string
                      description: Progress of the restore. Standby lasts until the promotion. When it has failed, the Ready condition gives
                        the cause.
                      enum:
                        - Restoring
                        - Failed
                        - Completed
                        - Standby
                    uid:
                      type: string
                      description: UID of the backups that were restored.
                      minLength: 1
                      maxLength: 64
                    sequence:
                      type: string
                      description: Sequence number of the last restored command.
                      minLength: 1
                      maxLength: 20
                    time:
                      type: string
                      description: Point in time that was restored.
                      format: date-time
                transition:
                  type: object
                  description: Progress of a restore in place or a demotion. Both replace the data of the order book from backups.
                  required:
                    - type
                    - id
                    - phase
                    - replaces
                    - timeline
                  properties:
                    type:
                      type: string
                      description: What was requested.
                      enum:
                        - Restore
                        - Demotion
                    id:
                      type: string
                      description: Identifies the attempt.
                      minLength: 1
                      maxLength: 32
                    phase:
                      type: string
                      description: Current step. Removing the annotation withdraws the request until closing is set or the phase is
                        DeletingVolumes. A demoted order book stays in Recovering until it is promoted.
                      enum:
                        - Checking
                        - Pausing
                        - Demoted
                        - DeletingVolumes
                        - Recovering
                    replaces:
                      type: string
                      description: UID of the backups that hold the state before the transition.
                      minLength: 1
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9-]*$')
                          message: 'must be a UID as shown in status.backup.uid: letters, digits and "-"'
                    timeline:
                      type: integer
                      description: Timeline that the transition starts.
                      minimum: 2
                      maximum: 999999
                      format: int32
                    source:
                      type: object
                      description: The backups from which the new state comes.
                      required:
                        - folder
                      properties:
                        folder:
                          type: string
                          description: Directory in the backup target, as <namespace>/<name>/<uid>.
                          minLength: 1
                          maxLength: 192
                        toSequence:
                          type: string
                          description: Sequence number of the last command to restore.
                          minLength: 1
                          maxLength: 20
                        toTime:
                          type: string
                          description: Point in time to restore to.
                          format: date-time
                    closing:
                      type: boolean
                      description: Whether the backups are being closed, which ends the step Pausing of a restore. The request can then no
                        longer be withdrawn.
                    warnings:
                      type: array
                      description: Consequences of the restore, such as blocked accounts.
                      minItems: 0
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        description: One consequence.
                        minLength: 1
                        maxLength: 1024
                phase:
                  type: string
                  description: Phase of the lifecycle, which determines what the operator does. The Ready condition gives the details.
                  enum:
                    - Deleting
                    - Rejected
                    - DeletingVolumes
                    - Closing
                    - Hibernated
                    - Fenced
                    - DataLost
                    - Pausing
                    - Demoted
                    - Promoting
                    - Standby
                    - Restoring
                    - VolumeFull
                    - CheckingFence
                    - Progressing
                    - Serving
                state:
                  type: string
                  description: "Summary for kubectl get: Serving, Healthy standby, or the reason of the Ready condition."
                  minLength: 1
                  maxLength: 1024
                backup:
                  type: object
                  description: Range of states that the backups can restore. Present after the first snapshot.
                  required:
                    - uid
                    - firstSequence
                    - firstTime
                    - lastSequence
                    - lastTime
                    - gaps
                  properties:
                    uid:
                      type: string
                      description: UID under which the backups are stored. Use it as spec.bootstrap.recovery.uid.
                      minLength: 1
                      maxLength: 64
                    firstSequence:
                      type: string
                      description: Sequence number of the oldest restorable state.
                      minLength: 1
                      maxLength: 20
                    firstTime:
                      type: string
                      description: Earliest restorable point in time.
                      format: date-time
                    lastSequence:
                      type: string
                      description: Sequence number of the latest archived command.
                      minLength: 1
                      maxLength: 20
                    lastTime:
                      type: string
                      description: Latest restorable point in time.
                      format: date-time
                    gaps:
                      type: integer
                      description: Number of intervals within the range that cannot be restored.
                      minimum: 0
                      maximum: 1000000
                      format: int32
                lastBackupTime:
                  type: string
                  description: Time of the most recent completed backup snapshot.
                  format: date-time
                lastVerifiedRestoreTime:
                  type: string
                  description: Time at which a backup was last verified by restoring it and comparing it with the live order book.
                  format: date-time
                lastRestoreSeconds:
                  type: integer
                  description: Duration of the last verification restore in seconds, rounded up. Use it as an estimate of the recovery
                    time.
                  minimum: 0
                  maximum: 1000000
                  format: int32
              default:
                observedGeneration: 0
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: metadata.name must be at most 40 characters, because pod and Service names are derived from it
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: metadata.name must be lower-case letters, digits and "-", starting with a letter and ending with a letter or
                digit, because it is used as a Service name
            - rule: "!has(self.spec.bootstrap) || !has(oldSelf.spec.bootstrap) || self.spec.bootstrap == oldSelf.spec.bootstrap ||
                has(oldSelf.status) && has(oldSelf.status.recovery) && oldSelf.status.recovery.phase != 'Completed'"
              message: "spec.bootstrap may not change unless status.recovery.phase is Restoring, Standby or Failed: to restore again,
                create another OrderBook"
              reason: FieldValueForbidden
            - rule: "!(has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.recovery.standby) &&
                oldSelf.spec.bootstrap.recovery.standby) || has(self.spec.bootstrap) &&
                has(self.spec.bootstrap.recovery.standby) && self.spec.bootstrap.recovery.standby || has(oldSelf.status)
                && has(oldSelf.status.sequence)"
              message: "spec.bootstrap.recovery.standby may not be unset before the promotion: run kubectl sluice book promote"
              reason: FieldValueForbidden
            - rule: "!isQuantity(self.spec.storage.size) || isQuantity(oldSelf.spec.storage.size) &&
                quantity(self.spec.storage.size).compareTo(quantity(oldSelf.spec.storage.size)) >= 0 ||
                has(oldSelf.status) && has(oldSelf.status.volumeSize) && isQuantity(oldSelf.status.volumeSize) &&
                quantity(self.spec.storage.size).compareTo(quantity(oldSelf.status.volumeSize)) >= 0 ||
                has(oldSelf.status) && has(oldSelf.status.replicas) && !has(oldSelf.status.volumeSize)"
              message: "spec.storage.size may not shrink below status.volumeSize: a volume can only be expanded"
              reason: FieldValueForbidden
            - rule: "!has(oldSelf.status) || !has(oldSelf.status.symbols) || oldSelf.spec.symbols == self.spec.symbols ||
                self.spec.symbols.all(s, !(s.name in oldSelf.status.symbols.tickSizes) || double(s.tickSize) ==
                double(oldSelf.status.symbols.tickSizes[s.name]))"
              message: "the tickSize of a listed or delisted symbol may not change: resting orders and the journal store prices as
                multiples of the tick size. Use the value in status.symbols.tickSizes, or a new symbol name"
              reason: FieldValueForbidden
            - rule: "!has(oldSelf.status) || !has(oldSelf.status.symbols) || oldSelf.spec.symbols == self.spec.symbols ||
                self.spec.symbols.all(s, !(s.name in oldSelf.status.symbols.lotSizes) || double(s.lotSize) ==
                double(oldSelf.status.symbols.lotSizes[s.name]))"
              message: "the lotSize of a listed or delisted symbol may not change: resting orders and the journal store quantities as
                multiples of the lot size. Use the value in status.symbols.lotSizes, or a new symbol name"
              reason: FieldValueForbidden
            - rule: "!has(oldSelf.status) || !has(oldSelf.status.balances) || has(self.spec.balances)"
              message: "spec.balances may not be removed: the order book already keeps balances"
              reason: FieldValueForbidden
            - rule: "!has(self.spec.balances) || !has(oldSelf.status) || !has(oldSelf.status.balances) ||
                sets.contains(self.spec.balances.assets.map(a, {a.name: a.decimals}),
                oldSelf.status.balances.assets.map(a, {a.name: a.decimals}))"
              message: "spec.balances.assets must keep every asset in status.balances.assets, with the same decimals: balances are
                stored in these units"
              reason: FieldValueForbidden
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
          description: Version that is currently running.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Status of the Ready condition.
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: Pod name of the current leader.
        - name: Members
          type: integer
          jsonPath: .status.readyReplicas
          description: Number of ready members (pods).
        - name: Sequence
          type: string
          jsonPath: .status.sequence
          description: Sequence number of the last acknowledged command.
        - name: Lag
          type: string
          jsonPath: .status.lag
          description: Number of commands by which the slowest member trails the leader.
        - name: Backup
          type: date
          jsonPath: .status.lastBackupTime
          description: Time since the most recent backup snapshot.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since the resource was created.
        - name: State
          type: string
          jsonPath: .status.state
          description: Serving, Healthy standby, or why the order book is not ready.
        - name: Epoch
          type: string
          jsonPath: .status.epoch
          description: Leader epoch, which increases each time a leader takes over.
          priority: 1
        - name: Published
          type: string
          jsonPath: .status.conditions[?(@.type=="Published")].status
          description: Status of the Published condition.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
          priority: 1
