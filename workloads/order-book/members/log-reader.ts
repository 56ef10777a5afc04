import { createConnection, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { followHello } from '../log/replicated/protocol.ts';

/**
 * Streams this member's replicated log to an external client, such as a backup. A new client replaces the current one.
 */
export class LogReader {
  private readonly logSocket: string;
  private readonly onArchived: (sequence: number) => void;
  private current: Socket | undefined;

  /** `logSocket` is the socket path of this member's Raft sidecar. */
  constructor(logSocket: string, onArchived: (sequence: number) => void) {
    this.onArchived = onArchived;
    this.logSocket = logSocket;
  }

  /** Streams all entries after entry `after` to `reader`. The reader may send lines of the form `archived <sequence>`. */
  take(reader: Socket, after: number): void {
    this.current?.destroy();
    this.current = reader;
    const log = createConnection(this.logSocket);
    log.write(followHello(Number.isSafeInteger(after) && after > 0 ? after : 0));
    createInterface({ input: reader })
      .on('line', (line) => {
        const [, sequence] = /^archived (\d{1,16})$/.exec(line) ?? [];
        if (sequence !== undefined) this.onArchived(Number(sequence));
      })
      .on('error', () => undefined);
    // When either socket closes, the pipeline closes the other.
    pipeline(log, reader, () => undefined);
  }

  /**
   * Closes the connection to the current log reader. The socket no longer belongs to a server, so nothing else would
   * close it.
   */
  close(): void {
    this.current?.destroy();
  }
}
