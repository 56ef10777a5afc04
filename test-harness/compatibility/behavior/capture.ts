/** Preloaded into the tests of a release. It logs the files that they parse and the requests that their servers receive. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { isUtf8 } from 'node:buffer';
import { appendFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { BookServiceOptions } from '../../../workloads/order-book/service/book-service.ts';
import { type InputFile, type Reader, type RecordedRequest, type Server, toLine } from './recording.ts';

/** Names the folder of the logs. Without it, this module has no effect. */
export const CAPTURE_VARIABLE = 'SLUICE_CAPTURE_FOLDER';

export type Captured =
  | { readonly file: InputFile }
  | { readonly id: string; readonly server: Server }
  | { readonly id: string; readonly request: RecordedRequest };

/** Headers of the connection or of a client library, and credentials, which are replaced by the account's name. */
const OMITTED_HEADER =
  /^(host|connection|content-length|transfer-encoding|user-agent|accept(-.*)?|sec-.*|authorization|x-request-id|cb-access-(sign|timestamp|passphrase))$/;

const folder = process.env[CAPTURE_VARIABLE];
const startingBook = new AsyncLocalStorage<Server>();
let servers = 0;

function log(entry: Captured): void {
  appendFileSync(join(folder ?? '', `${process.pid}.jsonl`), toLine(entry));
}

type Spy = (call: () => unknown, ...args: never[]) => unknown;

function fileSpy(reader: Reader): Spy {
  return (call, input: unknown) => {
    if (input instanceof Uint8Array) {
      const isText = isUtf8(input);
      const text = Buffer.from(input).toString(isText ? 'utf8' : 'base64');
      log({ file: { reader, text, ...(!isText && { encoding: 'base64' }) } });
    } else {
      log({ file: { reader, text: typeof input === 'string' ? input : toLine(input) } });
    }
    return call();
  };
}

/** By the name of the exported function that each one wraps. */
const spies: Readonly<Record<string, Spy>> = {
  parseSymbols: fileSpy('symbols'),
  parseManifest: fileSpy('counter'),
  parseAuthConfig: fileSpy('auth'),
  parseDocuments: fileSpy('manifests'),
  startBook(call, { config, clock }: BookServiceOptions) {
    return startingBook.run({ service: 'order-book', config, timeMs: clock.now() }, call);
  },
  createService(call) {
    const app = call() as FastifyInstance;
    const server = startingBook.getStore();
    if (server !== undefined) logRequests(app, server);
    return app;
  },
  addCounterRoutes(call, app: FastifyInstance, { counters }: { counters: unknown }) {
    logRequests(app, { service: 'sequence-counter', config: counters, timeMs: 0 });
    return call();
  },
  addNumberRoutes(call, app: FastifyInstance, counters: unknown) {
    logRequests(app, { service: 'sequence-counter', config: counters, timeMs: 0 });
    return call();
  },
};

function logRequests(app: FastifyInstance, server: Server): void {
  const id = `${process.pid}-${servers++}`;
  log({ id, server });
  app.addHook('onRequest', (request, reply, done) => {
    const chunks: Buffer[] = [];
    const push = request.raw.push.bind(request.raw);
    request.raw.push = (chunk, encoding) => {
      if (chunk) chunks.push(Buffer.from(chunk));
      return push(chunk, encoding);
    };
    const finish = (status: number): void => {
      const body = Buffer.concat(chunks);
      if (isUtf8(body)) log({ id, request: { ...describe(request, body.toString()), status } });
    };
    // An accepted handshake has no HTTP response object. The replay on the release corrects the status.
    if (request.headers.upgrade === 'websocket') finish(101);
    else reply.raw.once('finish', () => finish(reply.statusCode));
    done();
  });
}

function describe(
  { method, url, headers, caller, routeOptions }: FastifyRequest,
  body: string,
): Omit<RecordedRequest, 'status'> {
  const kept = Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) => (OMITTED_HEADER.test(name) ? [] : [[name, String(value)]])),
  );
  if (caller !== undefined) kept[url.startsWith('/api/') ? 'x-mbx-apikey' : 'sluice-account'] = caller.subject;
  return {
    line: `${method} ${url}`,
    ...(Object.keys(kept).length > 0 && { headers: kept }),
    ...(body !== '' && { body }),
    ...(routeOptions.config.scope !== undefined && { isAdmin: true }),
  };
}

if (folder !== undefined) {
  Reflect.set(globalThis, 'sluiceSpies', spies);
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (!/\/(libraries|workloads|cli)\/.*\.ts$/.test(url)) return loaded;
      const source = Buffer.from(loaded.source as string).toString();
      // A function declaration can be reassigned, and its importers see the new value.
      const wrappers = Object.keys(spies)
        .filter((name) => source.includes(`function ${name}(`))
        .map(
          (name) => `${name} = ((real) => (...args) => sluiceSpies.${name}(() => real(...args), ...args))(${name});`,
        );
      return { ...loaded, source: [source, ...wrappers].join('\n') };
    },
  });
}
