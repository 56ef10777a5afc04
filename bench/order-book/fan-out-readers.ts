import { waitUntil } from '../load/pacer.ts';
import { Recorder } from '../load/recorder.ts';

/**
 * Combined results of all WebSocket subscribers to the `level2` channel, measured for `seconds` after the order load's
 * warm-up.
 */
export interface FanOutFigures {
  readonly messagesPerSecond: number;
  readonly megabytesPerSecond: number;
  /**
   * Latency from the order book's flush, whose time the message carries in whole milliseconds, to receipt by the
   * subscriber.
   */
  readonly p50: number;
  readonly p99: number;
  /** Number of subscribers that were disconnected. */
  readonly dropped: number;
}

export interface FanOutReaders {
  readonly port: number;
  readonly count: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

async function read({ port, count, warmUpSeconds, seconds }: FanOutReaders): Promise<FanOutFigures> {
  const recorder = new Recorder({ rate: 0, seconds, warmUpSeconds });
  let bytes = 0;
  let dropped = 0;
  const onMessage = (text: string): void => {
    const nowMs = performance.now();
    if (nowMs < recorder.beginMs) return;
    bytes += text.length;
    // Extract the send time from a level2 update without parsing the JSON.
    const at = text.indexOf('"time":"') + 8;
    if (at >= 8) recorder.record(nowMs - (Date.now() - Date.parse(text.slice(at, at + 24))), 'done', nowMs);
  };
  const sockets = Array.from({ length: count }, () => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/feed`);
    const subscribe = '{"type":"subscribe","product_ids":["BTC-EUR"],"channels":["level2"]}';
    socket.addEventListener('open', () => socket.send(subscribe));
    socket.addEventListener('close', () => dropped++);
    socket.addEventListener('message', ({ data }) => onMessage(String(data)));
    return socket;
  });
  await waitUntil(recorder.endMs);
  const { perSecond, p50, p99 } = recorder.figures();
  const figures = { messagesPerSecond: perSecond, megabytesPerSecond: bytes / seconds / 1e6, dropped, p50, p99 };
  for (const socket of sockets) socket.close();
  return figures;
}

const figures = await read(JSON.parse(process.argv[2] ?? '') as FanOutReaders);
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
