import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { entraAuth, entraToken } from '../../../libraries/kit/testing/entra-issuer.ts';
import { recordAccess } from '../../../libraries/kit/testing/record-access.ts';
import { connectOrders } from './binary/client.ts';
import { Gateway, good } from './rest/testing/gateway.ts';
import { opened } from './streams/testing/upgrade.ts';

const gateway = new Gateway();
const { accessLog, lines } = recordAccess();
const bearer = (sub: string) => ({ authorization: `Bearer ${entraToken(0, { sub })}` });
const alice = bearer('alice');

beforeAll(() => gateway.start({ auth: entraAuth, binary: { port: 0 }, accessLog }));
beforeEach(() => void lines.splice(0));
afterAll(async () => {
  await gateway.stop();
  gateway.remove();
});

test('concurrent orders each have their own request ID, subject and sequence', async () => {
  const subjects = Array.from({ length: 20 }, (_, index) => `trader-${index}`);
  const replies = await Promise.all(
    subjects.map((subject) => gateway.call('POST', '/v1/orders', good, bearer(subject))),
  );
  expect(
    replies.map(({ headers }) => lines.filter(({ requestId }) => requestId === headers.get('x-request-id'))),
  ).toMatchObject(
    replies.map(({ body }, index) => [{ subject: subjects[index], status: 201, sequence: body.id, orderId: body.id }]),
  );
});

test('a cancellation has its own sequence and the ID of the order, and a read has no sequence', async () => {
  const { id } = (await gateway.call('POST', '/v1/orders', good, alice)).body;
  await gateway.call('DELETE', `/v1/orders/${id}`, undefined, alice);
  await gateway.call('GET', '/v1/status', undefined, alice);
  expect(lines[1]).toMatchObject({ route: '/v1/orders/:id', sequence: String(Number(id) + 1), orderId: id });
  expect(lines[2]).not.toHaveProperty('sequence');
});

test('a request with several commands has their first and last sequence', async () => {
  const order = { product_id: 'BIG', side: 'buy', price: '5', size: '1' };
  const bob = bearer('bob');
  await gateway.call('POST', '/orders', order, bob);
  const id = Number((await gateway.call('POST', '/orders', order, bob)).body.id);
  await gateway.call('DELETE', '/orders', undefined, bob);
  expect(lines[2]).toMatchObject({ sequence: String(id + 1), lastSequence: String(id + 2) });
});

test('no credential is logged, wherever the client puts it', async () => {
  const headers = { ...alice, 'x-mbx-apikey': 'SECRET', 'cb-access-sign': 'SECRET', 'x-request-id': 'a.SECRET.c' };
  const order = 'symbol=BIG&side=BUY&type=LIMIT&timeInForce=GTC&price=5&quantity=1';
  await gateway.call('POST', `/api/v3/order?${order}&signature=SECRET`, undefined, headers);
  await gateway.call('GET', '/v1/status?access_token=SECRET', undefined, { authorization: 'Bearer SECRET' });
  await gateway.call('GET', '/SECRET?listenKey=SECRET', undefined, headers);
  await gateway.call('GET', '/orders/%E0SECRET', undefined, headers);
  (await opened(`${gateway.service.address}/ws/SECRET`, headers)).terminate();
  (await opened(`${gateway.service.address}/ws/big@trade?listenKey=SECRET`, headers)).terminate();
  expect(lines).toMatchObject([
    { route: '/api/v3/order', status: 200, sequence: expect.any(String) },
    { route: '/v1/status', status: 401, code: 'SLUICE_UNAUTHENTICATED' },
    { route: 'unmatched', status: 404 },
    { route: 'unmatched', status: 400 },
    { route: '/ws/*', status: 101 },
    { route: '/ws/*', status: 101, subject: 'alice' },
  ]);
  expect(JSON.stringify(lines)).not.toMatch(/SECRET|eyJ/);
});

test('the binary protocol logs batches and rejected connections', async () => {
  const connect = (text: string) =>
    connectOrders({ port: gateway.service.binaryPort ?? 0, credentials: { kind: 'token', text } });
  const client = await connect(entraToken(0, { sub: 'carol' }));
  const sequence = String((await client.send({ kind: 'place', symbol: 0, side: 0, price: 100, quantity: 1 })).orderId);
  client.destroy();
  await expect.poll(() => lines).toHaveLength(2);
  await expect(connect('SECRET')).rejects.toThrow('token');
  await expect
    .poll(() => lines)
    .toMatchObject([
      { msg: 'commands', subject: 'carol', commands: 1, sequence, lastSequence: sequence },
      { msg: 'connection ended', requestId: lines[0]?.requestId },
      { msg: 'connection ended', code: 'SLUICE_UNAUTHENTICATED' },
    ]);
  expect(JSON.stringify(lines)).not.toMatch(/SECRET|eyJ/);
});

test('without an access log, no request ID is assigned', () =>
  gateway.with({}, async () =>
    expect((await gateway.call('GET', '/v1/status')).headers.has('x-request-id')).toBe(false),
  ));
