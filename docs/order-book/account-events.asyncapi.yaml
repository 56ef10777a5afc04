asyncapi: 3.0.0
info:
  title: Sluice account events
  version: 1.0.0
  description: >-
    Every change to an order and every transfer of one order book, once and in order. Later versions add fields and
    event types. Consumers must ignore the fields and types that they do not know.
  license: { name: Apache-2.0 }
defaultContentType: application/json
channels:
  accountEvents:
    address: "{subject}"
    description: A NATS JetStream subject, a Kafka topic, or a Redis stream whose entries have the message in the field `batch`.
    parameters:
      subject: { description: The value of spec.publish.accountEvents.subject or --publish-events-subject. }
    messages:
      batch:
        payload: { $ref: "#/components/schemas/batch" }
operations:
  publishAccountEvents:
    action: send
    channel: { $ref: "#/channels/accountEvents" }
components:
  schemas:
    batch:
      type: object
      description: All events between two positions. An idle book sends a batch without events every two seconds.
      required: [after, through, time, events]
      properties:
        after:
          $ref: "#/components/schemas/position"
          description: Equals `through` of the previous message, except after a restore in place.
        through: { $ref: "#/components/schemas/position" }
        time:
          type: string
          format: date-time
          description: The stream now has the events of every command that was acknowledged before this time.
        lastEvent: { type: string, description: An opaque identifier of the last event so far. }
        lastTransfer: { type: string, description: An opaque identifier of the last transfer so far. }
        lastRestore:
          type: object
          description: The last restore in place. It undid the commands after `toSequence` and before `sequence`.
          required: [sequence, toSequence]
          properties:
            sequence: { $ref: "#/components/schemas/number" }
            toSequence: { $ref: "#/components/schemas/number" }
        symbols:
          type: array
          items: { type: string }
          description: All symbols of the book. It is present about once a minute, and when they change.
        events: { type: array, items: { $ref: "#/components/schemas/event" } }
        transfers: { type: array, items: { $ref: "#/components/schemas/transfer" } }
    transfer:
      type: object
      description: A deposit, a withdrawal, or a balance that existed when the ledger was upgraded.
      required: [type, sequence, index, timeline, time, account, asset, amount, balance]
      properties:
        type: { type: string, examples: [deposit, withdrawal, opening] }
        sequence: { $ref: "#/components/schemas/number" }
        index: { type: integer, minimum: 0 }
        timeline: { $ref: "#/components/schemas/number" }
        time: { type: string, format: date-time }
        account: { type: string }
        id: { type: string, description: The transfer ID. An opening balance has none. }
        asset: { type: string }
        amount: { $ref: "#/components/schemas/amount" }
        balance: { $ref: "#/components/schemas/amount", description: "The balance afterward, including held funds." }
    event:
      type: object
      required: [type, sequence, index, timeline, time, account]
      properties:
        type: { type: string, examples: [accepted, amended, triggered, filled, closed] }
        sequence: { $ref: "#/components/schemas/number", description: The command that caused the event. }
        index: { type: integer, minimum: 0, description: Counts the events of that command from 0. }
        timeline: { $ref: "#/components/schemas/number", description: "`lastRestore.sequence`, or 0." }
        time: { type: string, format: date-time }
        account: { type: string }
        order: { $ref: "#/components/schemas/order" }
        fill: { $ref: "#/components/schemas/fill" }
    order:
      type: object
      description: The order after the event, as GET /v1/orders/{id} returns it, and four more fields.
      required: [id, symbol, side, type, timeInForce, postOnly, quantity, filled, remaining, status, createdTime, updatedTime]
      properties:
        id: { $ref: "#/components/schemas/number" }
        clientOrderId: { type: string }
        symbol: { type: string }
        side: { enum: [buy, sell] }
        type: { type: string, examples: [limit, market] }
        timeInForce: { type: string, examples: [GTC, GTD, IOC, FOK] }
        postOnly: { type: boolean }
        price: { $ref: "#/components/schemas/amount" }
        stopPrice: { $ref: "#/components/schemas/amount" }
        triggered: { type: boolean }
        displayQuantity: { $ref: "#/components/schemas/amount" }
        selfTrade: { type: string }
        expiresTime: { type: string, format: date-time }
        linkedTo: { $ref: "#/components/schemas/number" }
        quantity: { $ref: "#/components/schemas/amount" }
        quoteQuantity: { $ref: "#/components/schemas/amount" }
        filled: { $ref: "#/components/schemas/amount" }
        remaining: { $ref: "#/components/schemas/amount" }
        status: { enum: [open, filled, cancelled, rejected] }
        reason: { type: string, description: Why the order was canceled or rejected. }
        createdTime: { type: string, format: date-time }
        updatedTime: { type: string, format: date-time }
        filledValue: { $ref: "#/components/schemas/amount", description: The value of its fills in the quote asset. }
        pairId: { $ref: "#/components/schemas/number", description: "In an OCO pair, the ID of the stop order." }
        cancelledWithPair: { const: true, description: The other order of the pair was canceled without having traded. }
        hasQuoteLeft: { const: true, description: The filled order left enough of its `quoteQuantity` for two more lots. }
    fill:
      type: object
      description: The order's side of a trade. Only `filled` events have one.
      required: [tradeNumber, tradeSequence, otherOrderId, price, quantity, liquidity]
      properties:
        tradeNumber: { $ref: "#/components/schemas/number", description: The trade's `number` in the trade stream. }
        tradeSequence: { $ref: "#/components/schemas/number", description: Its `sequence` within the symbol. }
        otherOrderId: { $ref: "#/components/schemas/number" }
        price: { $ref: "#/components/schemas/amount" }
        quantity: { $ref: "#/components/schemas/amount" }
        liquidity: { enum: [maker, taker, auction] }
        fee: { $ref: "#/components/schemas/amount", description: What the order paid. Only a book with balances sets it. }
        feeAsset: { type: string }
        settlement:
          type: object
          description: The balances after this fill, including held funds. The fills of a trade are settled in their order.
          required: [paidAsset, paidBalance, receivedBalance]
          properties:
            paidAsset: { type: string }
            paidBalance: { $ref: "#/components/schemas/amount" }
            receivedBalance: { $ref: "#/components/schemas/amount", description: The balance in `feeAsset` after the fee. }
            feeAccount: { type: string, description: Absent if the fee is zero. }
            feeAccountBalance: { $ref: "#/components/schemas/amount" }
    position:
      type: string
      pattern: ^\d+(\+\d+)?$
      description: '"520" follows all events of command 520, and "520+3" also the first three events of the next command.'
    number: { type: string, pattern: ^\d+$ }
    amount: { type: string, pattern: ^\d+(\.\d+)?$ }
