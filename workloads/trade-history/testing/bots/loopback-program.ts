import { execFileSync, spawn } from 'node:child_process';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { killedWithParent } from '../../../../test-harness/control-plane/server-process.ts';

// Usage, in a new network namespace: loopback-program.ts <socket> <command…>
// Runs the command where 127.0.0.1:8080 leads to the Unix socket, and no other address can be reached.

const [socket = '', ...command] = process.argv.slice(2);
execFileSync('ip', ['link', 'set', 'lo', 'up']);
createServer({ noDelay: true }, (client) => pipeline(client, connect(socket), client, () => undefined)).listen(
  8080,
  '127.0.0.1',
  () => {
    const [program = '', ...args] = killedWithParent(command);
    const child = spawn(program, args, { stdio: 'inherit' }).on('exit', (code) => process.exit(code ?? 1));
    process.on('SIGTERM', () => child.kill());
  },
);
