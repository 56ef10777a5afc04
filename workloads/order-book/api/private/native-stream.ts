import { CodedError, serviceErrors, type TokenVerifier } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import * as Type from 'typebox';
import { errors } from '../../errors.ts';
import { formatPosition, isBefore, type Position } from '../../publishing/events/account-event.ts';
import { type FreshReadsOptions, reached } from '../fresh-reads.ts';
import type { KeyVerifier } from '../keys/key-verifier.ts';
import { accountHeader, accountOf } from '../rest/request.ts';
import type { Connections } from '../streams/connections.ts';
import { clientOf, webSocketRoute } from '../streams/websocket-route.ts';
import { NativeSession, type NativeSessionOptions, type StreamRequest } from './native-session.ts';
import { POSITION_PATTERN, parseStreamPosition } from './stream-position.ts';

interface NativeStreamOptions extends NativeSessionOptions, Omit<FreshReadsOptions, 'barrier'> {
  readonly connections: Connections;
  readonly auth: TokenVerifier | undefined;
  readonly keys?: KeyVerifier | undefined;
}

const querystring = Type.Object(
  {
    after: Type.Optional(
      Type.String({
        description: 'The position of the last message received. Without it, the stream starts with a snapshot.',
        pattern: POSITION_PATTERN,
      }),
    ),
    cancelOnDisconnect: Type.Optional(
      Type.Boolean({ description: "Cancel the account's open orders when its last such connection ends." }),
    ),
  },
  { additionalProperties: false },
);

/** Adds `GET /v1/stream`, the WebSocket of one account's orders, fills and balances. */
export function addNativeStream(app: FastifyInstance, options: NativeStreamOptions): void {
  const { connections, auth, keys } = options;
  const requestOf = (request: FastifyRequest): StreamRequest => {
    const { after, cancelOnDisconnect = false } = request.query as Type.Static<typeof querystring>;
    const position = after === undefined ? undefined : parseStreamPosition(after, options);
    return { account: accountOf(request, auth !== undefined), after: position, cancelOnDisconnect };
  };
  const summary = "Receive the account's orders, fills and balances over WebSocket";
  const route = webSocketRoute(summary, connections);
  // The standard WebSocket class hides why an upgrade was refused, so a plain request gets the same errors.
  const check = async (request: FastifyRequest): Promise<void> => {
    const { account, after, cancelOnDisconnect } = requestOf(request);
    if (cancelOnDisconnect && request.apiKey?.readOnly === true)
      throw new CodedError(errors.readOnlyApiKey, 'A read-only API key cannot request cancel on disconnect.');
    if (after !== undefined) await reached(after.sequence + Math.sign(after.index), options);
    checkResumable(options.streams.feed.open(account).start, after);
  };
  const config = {
    headers: auth === undefined ? accountHeader : {},
    errors: [errors.resumeUnavailable, errors.memberBehind, errors.invalidAccount, serviceErrors.tooManyConnections],
  };
  const schema = { ...route.schema, querystring };
  app.get('/v1/stream', { ...route, schema, config, preHandler: [check, route.preHandler] }, (socket, request) => {
    const wanted = requestOf(request);
    const client = { ...clientOf(request, connections, keys), isPingedOften: wanted.cancelOnDisconnect };
    connections.open('native', socket, client, (connection) => new NativeSession(options, connection, client, wanted));
  });
}

function checkResumable(start: Position, after: Position | undefined): void {
  if (after === undefined || !isBefore(after, start)) return;
  const message = `This order book member has the account's events only after position ${formatPosition(start)}, not after ${formatPosition(after)}. Connect without "after" to start from a snapshot.`;
  throw new CodedError(errors.resumeUnavailable, message);
}
