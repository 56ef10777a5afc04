import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeHeader, type Frame } from '../../journal/frame.ts';
import { frame, u64 } from '../protocol.ts';
import { takeFrames } from './take-frames.ts';
import { until } from './until.ts';

const PROPOSE = 2;

/** A fake Raft sidecar that a test controls, to send message sequences that are hard to provoke with a real one. */
export class ScriptedLog {
  readonly path: string;
  private readonly server: Server;
  private connections: Socket[] = [];
  /** The proposal numbers of the batches received. */
  proposed: number[] = [];
  frames = 0;

  private constructor(folder: string) {
    this.path = join(folder, 'socket');
    this.server = createServer((socket) => this.listenTo(socket));
    this.server.once('close', () => rmSync(folder, { recursive: true, force: true }));
  }

  static async start(): Promise<ScriptedLog> {
    const log = new ScriptedLog(await mkdtemp(join(tmpdir(), 'sluice-scripted-log-')));
    await new Promise<void>((resolve) => log.server.listen(log.path, resolve));
    return log;
  }

  /** Waits for connection number `count`, then sends it the welcome message with the ID `member`. */
  async welcome(count: number, member = 'book-0.1'): Promise<void> {
    await until(`connection ${count}`, () => this.connections.length === count);
    this.json(1, { book: 'test', member });
  }

  /** Starts an epoch in which this member is the leader. */
  lead(index: number): void {
    this.say(4, u64(index), u64(1), u64(1), Buffer.from('book-0.1'));
  }
  /** Reports that this member won an election. It may still lack entries from earlier epochs. */
  elect(): void {
    this.json(8, { role: 'Leader', term: 2, leader: 'book-0.1' });
  }
  /** Starts an epoch in which another member is the leader. */
  follow(index: number): void {
    this.say(4, u64(index), u64(2), u64(0), Buffer.from('book-1.1'));
  }
  commitOwn(index: number, number: number): void {
    this.say(3, u64(index), u64(1), u64(number));
  }
  commit(index: number, frame: Frame): void {
    this.say(2, u64(index), u64(1), encodeHeader(frame), frame.payload);
  }
  restore(index: number, content: Buffer): void {
    this.say(5, u64(index), u64(content.length));
    this.say(6, content);
  }
  hangUp(): void {
    this.connections.at(-1)?.destroy();
  }

  async close(): Promise<void> {
    for (const socket of this.connections) socket.destroy();
    await new Promise((resolve) => this.server.close(resolve));
  }

  private json(kind: number, value: unknown): void {
    this.say(kind, Buffer.from(JSON.stringify(value)));
  }

  private say(kind: number, ...parts: Uint8Array[]): void {
    this.connections.at(-1)?.write(frame(kind, ...parts));
  }

  private listenTo(socket: Socket): void {
    this.connections.push(socket);
    socket.on('error', () => undefined);
    takeFrames(socket, (kind, body) => {
      this.frames++;
      if (kind === PROPOSE) this.proposed.push(Number(body.readBigUInt64LE()));
    });
  }
}
