import { once } from 'node:events';
import { createConnection } from 'node:net';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import { importHello, messages } from './protocol.ts';
import { encodePosition } from './snapshot-content.ts';

/**
 * Replaces the entire replicated log with `state`, the snapshot of `exchange`, through the Raft sidecar's socket at `path`.
 * Only the leader can import, and the state is replicated to the other members.
 */
export async function importState(path: string, exchange: Exchange, state: Uint8Array): Promise<void> {
  const position = encodePosition({ epoch: exchange.epoch, lastSequence: exchange.sequence });
  const socket = createConnection(path);
  socket.write(importHello(position.length + state.length));
  socket.write(position);
  if (!socket.write(state)) await once(socket, 'drain');
  for await (const message of messages(socket)) {
    if (message.kind === 'end') return;
    if (message.kind === 'error') throw new CodedError(errors.logUnavailable, `${message.message} (${message.code})`);
  }
  throw new Error('the Raft sidecar closed the connection before the state import finished');
}
