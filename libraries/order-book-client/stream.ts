import { ServiceError } from '@sluice/http-client';
import type { StreamMessage, StreamOptions } from './stream-messages.ts';

/** The order book sends a heartbeat every second. */
const SILENCE_MS = 5_000;
/** A WebSocket cannot be paused, so the connection of a slow consumer is closed, and resumed once it has caught up. */
const MAX_QUEUED = 10_000;
const PAUSE_MS = 100;
/** A member that has just started lacks earlier events, which another member may have. */
const RESUME_ATTEMPTS = 6;

export interface StreamTransport {
  readonly addresses: readonly string[];
  readonly retryTimeoutMs: number;
  headers(path: string): Promise<Record<string, string>>;
  get(address: string, path: string): Promise<unknown>;
}

/** Yields the messages of one connection after another, each of which resumes after the last message. */
export async function* followStream(
  transport: StreamTransport,
  { after, cancelOnDisconnect, signal }: StreamOptions,
): AsyncGenerator<StreamMessage, void> {
  const { addresses, retryTimeoutMs } = transport;
  let [position, failures, refusals, failingSince] = [after, 0, 0, performance.now()];
  for (let attempt = 0; !signal?.aborted; attempt++) {
    const address = (addresses[attempt % addresses.length] ?? '').replace(/\/$/, '');
    const query = { ...(position && { after: position }), ...(cancelOnDisconnect && { cancelOnDisconnect: 'true' }) };
    const path = `/v1/stream?${new URLSearchParams(query)}`.replace(/\?$/, '');
    failures++;
    for await (const message of receive(address + path, await transport.headers(path), signal)) {
      yield message;
      [position, failures, refusals, failingSince] = [message.position, 0, 0, performance.now()];
    }
    if (failures === 0 || signal?.aborted) continue;
    // A WebSocket does not reveal why it was refused. A plain request gets the same error, or 404 if there is none.
    const error = await transport.get(address, path).catch((cause: ServiceError) => cause);
    const refusal = error instanceof ServiceError && error.status !== 404 ? error : undefined;
    if (refusal?.code === 'SLUICE_RESUME_UNAVAILABLE' ? ++refusals === RESUME_ATTEMPTS : isFinal(refusal))
      throw refusal;
    if (performance.now() - failingSince > retryTimeoutMs)
      throw refusal ?? new ServiceError('SLUICE_UNREACHABLE', 0, `Cannot open a WebSocket to ${address}/v1/stream.`);
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * Math.min(failures, 5) * (0.5 + Math.random())));
  }
}

function isFinal(error: ServiceError | undefined): boolean {
  return error !== undefined && [400, 401, 403].includes(error.status);
}

/** Yields the messages of one connection, until it ends for any reason. */
async function* receive(
  url: string,
  headers: Record<string, string>,
  signal: AbortSignal | undefined,
): AsyncGenerator<StreamMessage> {
  const socket = open(url, headers);
  const queue: string[] = [];
  let isOpen = true;
  let wake = (): void => {};
  const end = (): void => {
    if (!isOpen) return;
    isOpen = false;
    socket.close();
    wake();
  };
  socket.onclose = end;
  socket.onerror = end;
  socket.onmessage = ({ data }) => {
    if (isOpen && queue.push(String(data)) >= MAX_QUEUED) end();
    wake();
  };
  signal?.addEventListener('abort', end);
  try {
    while (!signal?.aborted && (isOpen || queue.length > 0)) {
      const text = queue.shift();
      if (text !== undefined) {
        yield JSON.parse(text) as StreamMessage;
        continue;
      }
      const silence = setTimeout(end, SILENCE_MS);
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      clearTimeout(silence);
    }
  } finally {
    signal?.removeEventListener('abort', end);
    end();
  }
}

function open(url: string, headers: Record<string, string>): WebSocket {
  try {
    // Node.js accepts headers here, which the standard type does not declare.
    return new WebSocket(url, { headers } as never);
  } catch {
    // The cause is omitted, because its message can contain the token.
    const message = 'The stream cannot be opened. It needs Node.js, an HTTP address, and a valid token or API key.';
    throw new ServiceError('SLUICE_INVALID_OPTION', 0, message);
  }
}
