import { adminSocketOption, createCommand, createHttpClient, UsageError } from '@sluice/kit';

const RESPONSE_TIMEOUT_MS = 30_000;

/**
 * Implements `sluice-orderbook admin …`, which sends one request over the admin socket, because the image has no curl.
 * Anyone who can exec into the pod as its user can open the socket. Passes the response to `write` and resolves to the
 * exit code.
 */
export async function runAdmin(
  args: readonly string[],
  version: string,
  write: (text: string) => void,
): Promise<number> {
  const command = createCommand(
    'sluice-orderbook admin',
    'Sends one request to the admin socket of a running order book.',
    version,
  )
    .addOption(adminSocketOption())
    .argument('<method>', 'HTTP method, such as GET, PUT or POST')
    .argument('<path>', 'request path, such as /v1/symbols/BTC-EUR/phase')
    .argument('[body]', 'JSON request body, such as {"phase":"halted"}')
    .parse([...args], { from: 'user' });
  const [method = '', path = '', body] = command.args;
  const { adminSocket: socket } = command.opts<{ adminSocket?: string }>();
  if (socket === undefined)
    throw new UsageError('--admin-socket is missing: specify the socket path that the order book was started with');
  if (!path.startsWith('/')) throw new UsageError(`the request path ${path} must start with /`);
  const send = createHttpClient({ timeoutMs: RESPONSE_TIMEOUT_MS, connect: { socketPath: socket } });
  const headers = body === undefined ? {} : { 'content-type': 'application/json' };
  const request = { origin: 'http://localhost', method: method.toUpperCase(), path, headers, body };
  const { status, text } = await send(request).catch(({ code, message }: NodeJS.ErrnoException) => {
    if (code === 'ENOENT' || code === 'ECONNREFUSED')
      throw new UsageError(`no order book is listening on ${socket}: start one with --admin-socket ${socket}`);
    throw new UsageError(`the request to the admin socket ${socket} failed: ${message}`);
  });
  write(text === '' ? `${status}\n` : `${text.trimEnd()}\n`);
  return status < 400 ? 0 : 1;
}
