import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import * as Type from 'typebox';
import type { LeaderRoute } from '../../../members/forwarding/leader-route.ts';
import { type CommandRequest, commandsOf } from '../../commands.ts';
import { openPeerChannel } from '../../private/peers.ts';
import type { Connection } from '../../streams/connection.ts';
import type { Connections } from '../../streams/connections.ts';
import { webSocketRoute } from '../../streams/websocket-route.ts';
import { about, parametersOf, required } from '../parameters.ts';
import { BinanceError } from '../rejections.ts';
import { checkTimeUnit, withTimeUnit } from '../time-unit.ts';
import { userDataSubscriber } from './events.ts';
import { LISTEN_KEY, ListenKeys, unknownListenKey } from './listen-keys.ts';
import { type WsApiOptions, WsApiSession } from './ws-api.ts';

/** Orders arrive on these connections, so the limit for subscription requests would be too low. */
const WS_API_MESSAGES_PER_SECOND = 1_000;

interface UserDataOptions extends Omit<WsApiOptions, 'app' | 'returnRateLimits'> {
  readonly connections: Connections;
  readonly peers?: LeaderRoute | undefined;
}

/** Adds Binance's WebSocket API, and the user data stream of a listen key. Both authenticate their clients themselves. */
export function addUserData(app: FastifyInstance, options: UserDataOptions): void {
  const { auth, connections } = options;
  const summary = 'Binance-compatible: send requests and subscribe to the user data stream over WebSocket';
  const route = webSocketRoute(summary, connections, async (request, reply) => {
    checkFormat(request, reply);
    const { authorization } = request.headers;
    if (authorization !== undefined) await auth?.verify(authorization);
  });
  app.get('/ws-api/v3', { ...route, config: { open: true } }, (socket, request) => {
    const { ip, headers, query } = request;
    const returnRateLimits = !/^false$/i.test(String((query as Record<string, unknown>).returnRateLimits));
    const authorization = auth && headers.authorization;
    const client = { address: ip, authorization, messagesPerSecond: WS_API_MESSAGES_PER_SECOND };
    connections.open('binance', socket, withTimeUnit(client, request), (connection) => {
      return new WsApiSession({ ...options, app, returnRateLimits }, connection, client);
    });
  });
  addListenKeys(app, options);
}

function addListenKeys(app: FastifyInstance, options: UserDataOptions): void {
  const { clock, exchange, streams, keys, connections } = options;
  const listenKeys = new ListenKeys(options);
  const open = new Map<Connection, string>();
  const closeHere = ({ listenKey }: { readonly listenKey: string }): void => {
    for (const [connection, own] of open) if (own === listenKey) connection.end('deleted');
  };
  const closeElsewhere = openPeerChannel(app, options, '/peers/listen-keys', closeHere);

  const path = '/api/v3/userDataStream';
  const describe = (summary: string, query = {}) => {
    return { schema: about(summary).schema, config: { keyOnly: true, query, required: Object.keys(query) } };
  };
  const query = { listenKey: Type.String({ description: 'The listen key of the API key.' }) };
  const ownListenKey = (request: CommandRequest): string => {
    const listenKey = listenKeys.of(request);
    if (required(parametersOf(request), 'listenKey') !== listenKey) throw unknownListenKey();
    return listenKey;
  };
  commandsOf(app).post(path, describe('get the listen key of the user data stream'), async (request) => ({
    listenKey: listenKeys.of(request),
  }));
  commandsOf(app).put(path, describe('check a listen key', query), async (request) => {
    ownListenKey(request);
    return {};
  });
  commandsOf(app).delete(path, describe('close the connections of a listen key', query), async (request) => {
    const message = { listenKey: ownListenKey(request) };
    closeHere(message);
    await closeElsewhere(message);
    return {};
  });

  const listenKeyOf = ({ params }: FastifyRequest): string => (params as { listenKey: string }).listenKey;
  const owners = new WeakMap<FastifyRequest, Awaited<ReturnType<ListenKeys['resolve']>>>();
  const route = webSocketRoute(
    'Binance-compatible: receive the user data stream',
    connections,
    async (request, reply) => {
      checkFormat(request, reply);
      const owner = await listenKeys.resolve(listenKeyOf(request));
      streams.feed.open(owner.account);
      owners.set(request, owner);
    },
  );
  const config = { open: true, secretPath: true };
  app.get(`/ws/:listenKey(${LISTEN_KEY})`, { ...route, config }, (socket, request) => {
    const { account = '', keyId } = owners.get(request) ?? {};
    const isAuthorized = (): boolean => keyId === undefined || keys?.find(keyId) !== undefined;
    const client = withTimeUnit({ address: request.ip, authorization: undefined }, request);
    connections.open('binance', socket, client, (connection) => {
      const send = (event: object): void => connection.sendJson(event);
      const stream = streams.subscribe(
        userDataSubscriber({ clock, exchange, account, connection, isAuthorized, send }),
      );
      open.set(connection, listenKeyOf(request));
      return {
        hasSubscriptions: true,
        message: () => send({ code: 2, msg: 'Invalid request: the connection of a listen key accepts no requests' }),
        end: () => {
          stream.end();
          open.delete(connection);
        },
      };
    });
  });
}

function checkFormat(request: FastifyRequest, reply: FastifyReply): void {
  const { responseFormat = 'json' } = request.query as Record<string, unknown>;
  checkTimeUnit(request, reply);
  if (responseFormat !== 'json') throw new BinanceError(-1020, "Parameter 'responseFormat' supports only json.");
}
