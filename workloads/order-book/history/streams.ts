// `@sluice/order-book/streams`: what a consumer of the published trades and account events needs.

export { BROKER_TIMEOUT_MS, type BrokerAccess } from '../publishing/broker.ts';
export { brokerKind, brokerUrlProblem } from '../publishing/broker-url.ts';
export {
  type AccountEvent,
  type AnyEvent,
  type EventBatch,
  type EventFill,
  type EventOrder,
  fingerprintOf,
  isBefore,
  isOrderEvent,
  isTransferEvent,
  type Position,
  parseBatch,
  parsePosition,
  positionOf,
  sequenceOf,
  type TransferEvent,
} from '../publishing/events/account-event.ts';
export { connectionOptions as natsOptions } from '../publishing/jetstream.ts';
export { rethrowWithCauses } from '../publishing/kafka/client-errors.ts';
export { KafkaClients } from '../publishing/kafka/clients.ts';
export { isMessage, KafkaPartition } from '../publishing/kafka/partition.ts';
export { clientOptions as redisOptions } from '../publishing/redis.ts';
export { type PublishedTrade, parseTrade } from '../publishing/trade-message.ts';
