import * as Type from 'typebox';

const object = <P extends Type.TProperties>(fields: P) => Type.Object(fields, { additionalProperties: false });
const described = <S extends Type.TSchema>(description: string, schema: S): S => ({ ...schema, description });
const text = (description: string) => Type.String({ description });
const decimal = (description: string) => Type.String({ description, pattern: '^\\d+(\\.\\d+)?$' });
const number = (description: string) => Type.String({ description, pattern: '^\\d+$' });
const time = (description: string) => Type.String({ description, format: 'date-time' });
const oneOf = (...values: readonly string[]) => Type.Unsafe<string>({ type: 'string', enum: values });

const orderFields = {
  id: number('The order ID that the order book assigned.'),
  clientOrderId: Type.Optional(text('The client order ID that the order was placed with.')),
  symbol: text('The symbol that the order trades.'),
  side: oneOf('buy', 'sell'),
  type: oneOf('limit', 'market'),
  timeInForce: oneOf('GTC', 'IOC', 'FOK', 'GTD'),
  postOnly: Type.Boolean(),
  price: Type.Optional(decimal('The limit price. Absent for a market order.')),
  stopPrice: Type.Optional(decimal('The trade price that triggers a stop order.')),
  triggered: Type.Optional(Type.Boolean({ description: 'For an open stop order, whether it has been triggered.' })),
  displayQuantity: Type.Optional(decimal('The visible quantity of an iceberg order.')),
  selfTrade: Type.Optional(oneOf('cancelNewest', 'cancelOldest', 'cancelBoth', 'decrement')),
  expiresTime: Type.Optional(time('The time at which the order expires.')),
  linkedTo: Type.Optional(number('The ID of the order that this order was linked to.')),
  quantity: decimal('The total quantity of the order, including the filled part.'),
  quoteQuantity: Type.Optional(decimal('The amount of the quote asset from which the quantity was derived.')),
  filled: decimal('The quantity that has been filled.'),
  remaining: decimal('The quantity that is still open. It is 0 for a closed order.'),
  status: oneOf('open', 'filled', 'cancelled', 'rejected'),
  reason: Type.Optional(text('The reason why the order was canceled or rejected.')),
  createdTime: time('The time at which the order book received the order.'),
  updatedTime: time('The time at which the order last changed.'),
};

const tradeResponse = object({
  id: text('The trade ID, which consists of the symbol and the sequence number. It is stable across restarts.'),
  sequence: number('The sequence number of the trade within its symbol. It starts at 1 and has no gaps.'),
  price: decimal('The trade price: the price of the resting (maker) order, or the clearing price in an auction.'),
  quantity: decimal('The traded quantity.'),
  takerSide: oneOf('buy', 'sell', 'none'),
  time: time('The time of the trade.'),
});

const fillResponse = object({
  ...tradeResponse.properties,
  fee: Type.Optional(decimal('The fee that the order paid for the trade. Present only in a book with balances.')),
  feeAsset: Type.Optional(text('The asset of the fee, which is the asset that the order received.')),
});

export const orderResponse = described('An order of the account.', object(orderFields));
export const acceptedResponse = described(
  'The state of the order after the request.',
  object({
    ...orderFields,
    fills: Type.Array(fillResponse, {
      description: 'The trades that this request caused. For a retry, the trades of the order so far, oldest first.',
    }),
    omittedFills: Type.Optional(
      described(
        'Totals of the trades that are missing from fills. A response lists at most 100,000 trades, and a retry only those among the latest 1,000 of the symbol. The published trade stream has them, by makerOrderId or takerOrderId.',
        object({
          quantity: decimal('The total quantity of the omitted trades.'),
          value: Type.Optional(
            decimal(
              'The sum of price × quantity over the omitted trades. Absent if an older version did not record it.',
            ),
          ),
        }),
      ),
    ),
  }),
);
export const placedResponse = described('The order was placed.', acceptedResponse);
export const repeatedResponse = described(
  'An order with this client order ID and the same terms already exists. It is returned, and no new order was placed.',
  acceptedResponse,
);
export const ordersResponse = object({ orders: Type.Array(orderResponse) });
export const cancelledResponse = object({
  cancelled: Type.Array(Type.String(), { description: 'The IDs of the orders that this request canceled.' }),
});

const ocoResponse = object({ stop: acceptedResponse, limit: acceptedResponse });
export const placedOcoResponse = described('Both orders were placed.', ocoResponse);
export const repeatedOcoResponse = described(
  'Orders with these client order IDs and the same terms already exist. They are returned, and no new orders were placed.',
  ocoResponse,
);

// Not a tuple, whose syntax differs between the serializer's JSON Schema draft and OpenAPI 3.1.
const level = Type.Array(decimal('The price, and then the quantity.'), { minItems: 2, maxItems: 2 });
const levels = Type.Array(level, {
  description: 'Price levels as [price, quantity], best price first.',
});
export const depthResponse = object({
  symbol: text('The requested symbol.'),
  sequence: number('The sequence number of the last command that this response reflects.'),
  bids: levels,
  asks: levels,
});
export const tradesResponse = object({ symbol: text('The requested symbol.'), trades: Type.Array(tradeResponse) });

const phase = oneOf('continuous', 'halted', 'call');
const band = {
  lowest: Type.Optional(decimal('The lowest price that the symbol accepts. Absent if there is no lower bound.')),
  highest: Type.Optional(decimal('The highest price that the symbol accepts. Absent if there is no upper bound.')),
};
const indicative = described(
  'The indicative auction result. Present only during the call phase, if any orders would trade.',
  object({
    price: decimal('The clearing price if the auction ran now.'),
    quantity: decimal('The quantity that would trade if the auction ran now.'),
  }),
);
export const symbolsResponse = object({
  symbols: Type.Array(
    object({
      name: text('The name of the symbol.'),
      tickSize: decimal('The smallest price increment.'),
      lotSize: decimal('The smallest quantity increment.'),
      baseAsset: Type.Optional(text('The asset that is bought and sold. Present only in a book with balances.')),
      quoteAsset: Type.Optional(text('The asset in which prices are paid. Present only in a book with balances.')),
      minQuantity: Type.Optional(decimal('The smallest quantity of an order.')),
      minNotional: Type.Optional(decimal('The smallest value of an order, in the quote asset.')),
      maxQuantity: decimal('The largest quantity of an order, which follows from the lot size.'),
      maxPrice: decimal('The highest price, which follows from the tick size.'),
      trading: Type.Boolean({
        description: 'Whether the symbol accepts new orders. False if it was removed from the symbols file.',
      }),
      phase,
      band: object(band),
      indicative: Type.Optional(indicative),
      lastPrice: Type.Optional(decimal('The price of the last trade.')),
      openOrders: Type.Integer(),
    }),
  ),
});
export const phaseResponse = object({
  symbol: text('The symbol whose trading phase was set.'),
  phase,
  trades: Type.Array(tradeResponse, { description: 'The first trades of the auction, at most 100,000.' }),
  omittedTrades: Type.Optional(
    Type.Integer({ description: 'The number of auction trades that are omitted from the trades list.' }),
  ),
});
export const bandResponse = object({ symbol: text('The symbol whose price band was set.'), ...band });
export const killSwitchResponse = object({
  account: text('The account whose kill switch was set.'),
  on: Type.Boolean({
    description:
      "Whether the kill switch is on. If so, the account's orders were canceled, and it cannot place or amend orders.",
  }),
});
const balance = object({
  asset: text('The name of the asset.'),
  available: decimal('The amount that new orders and withdrawals can use.'),
  held: decimal('The amount that open orders hold.'),
});
export const balancesResponse = object({
  account: text('The account that owns the balances.'),
  balances: Type.Array(balance),
});
const asset = object({
  name: text('The name of the asset.'),
  decimals: Type.Integer({ description: 'The number of decimal places of its transfers and fees.' }),
  total: decimal('Deposits minus withdrawals, which equals the sum of all balances.'),
});
const transferIds = object({
  remembered: Type.Integer({ description: 'The number of transfer IDs whose outcome the order book knows.' }),
  capacity: Type.Integer({ description: 'The number beyond which it forgets the oldest ones.' }),
  forgottenThrough: Type.Optional(time('A transfer that was created up to this time may have been forgotten.')),
});
export const assetsResponse = object({ assets: Type.Array(asset), transferIds });
export const accountsResponse = object({
  sequence: number('The command after which all of these balances were read.'),
  timeline: number('The sequence number of the last restore in place, or 0.'),
  accounts: described('The accounts by name, each with its balances that are not zero.', Type.Array(balancesResponse)),
});
const transferResponse = object({
  id: text('The ID of the transfer.'),
  type: oneOf('deposit', 'withdrawal'),
  account: text('The account whose balance changed.'),
  asset: text('The name of the asset.'),
  amount: decimal('The amount of the transfer.'),
  time: time('The time at which the transfer took effect.'),
  balance: described('The balance after this request.', balance),
});
export const transferOutcomeResponse = described(
  'The final outcome of the ID. The last 100,000 applied transfers also have their type, account, asset and amount.',
  object({
    id: transferResponse.properties.id,
    status: oneOf('applied', 'rejected'),
    time: time('The time at which the transfer was applied or rejected.'),
    code: Type.Optional(text('The error code of a rejected transfer.')),
    ...Type.Partial(Type.Pick(transferResponse, ['type', 'account', 'asset', 'amount'])).properties,
  }),
);
export const transferredResponse = described('The transfer took effect.', transferResponse);
export const repeatedTransferResponse = described(
  'An equal transfer with this ID has already taken effect. It is returned, and no balance changed.',
  transferResponse,
);
export const statusResponse = object({
  version: text('The version of the order book program.'),
  epoch: number(
    'The epoch of the journal. It increases each time a new writer takes over, after a restart or a leader change.',
  ),
  sequence: number('The sequence number of the last applied command.'),
  lastRestore: Type.Optional(
    object({
      sequence: number('The sequence number that the last restore in place took. It identifies the restore.'),
      toSequence: number('The command after which the restored state was taken.'),
    }),
  ),
  openOrders: Type.Integer(),
  pending: Type.Integer({ description: 'The number of commands waiting to be written to the journal.' }),
  journal: text('The state of the journal: "ok", or the code of the error that stopped it.'),
  member: Type.Optional(
    object({
      id: text('The ID of the order book member that served this request.'),
      leads: Type.Boolean({ description: 'Whether this member is the leader, which processes orders.' }),
      leader: text('The ID of the current leader. Empty if no leader is known.'),
    }),
  ),
  publisher: Type.Optional(
    object({
      state: text(
        'The state of trade publishing: "ok", "standby" while another member publishes, or the code of the error that prevents publishing.',
      ),
      last: number('The number of the most recent trade, counted across all symbols.'),
      acknowledged: number('The number of the last trade that the message broker has acknowledged.'),
      eventsAcknowledged: Type.Optional(number('The last command whose account events the broker has acknowledged.')),
    }),
  ),
});
