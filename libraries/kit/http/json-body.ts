import { isUtf8 } from 'node:buffer';
import { withoutExponent } from '@sluice/contract';
import { isRecord } from '@sluice/runtime/kube';
import type { FastifyInstance } from 'fastify';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import { notJsonError } from './problem.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** The body as the client sent it. Set by the content type parser, and undefined for a request without a body. */
    rawBody: Buffer | undefined;
  }
}

/**
 * Parses JSON bodies with fastify's parser, which accepts two things that would change an order: a duplicate key (the
 * last would win) and invalid UTF-8 (an ID would be altered). Both are rejected. An empty body counts as no body
 * regardless of its content type, because many clients send that header with every request.
 */
export function parseJsonBodies(app: FastifyInstance): void {
  app.decorateRequest('rawBody', undefined);
  // By default, fastify accepts text bodies, and rejects other content types before checking whether there is a body.
  app.removeContentTypeParser('text/plain');
  app.addContentTypeParser<Buffer>('*', { parseAs: 'buffer' }, (_request, bytes, done) => {
    done(bytes.length === 0 ? null : notJsonError(), undefined);
  });
  keepNumbersAsText(app, []);
}

/**
 * For the routes in `scope`, parses numbers in the body fields `names` as strings with the digits that were sent. A
 * double would lose digits ("100.00000000000000001" would become 100) and format small values with an exponent.
 */
export function keepNumbersAsText(scope: FastifyInstance, names: readonly string[]): void {
  const parse = scope.getDefaultJsonParser('error', 'error');
  const revive = (name: string, value: unknown, { source = '' } = {}): unknown =>
    typeof value === 'number' && names.includes(name) ? decimalOf(value, source) : value;
  scope.removeContentTypeParser('application/json');
  scope.addContentTypeParser<Buffer>('application/json', { parseAs: 'buffer' }, (request, bytes, done) => {
    const reject = (problem: string) => done(new CodedError(serviceErrors.invalidRequest, `The body ${problem}.`));
    if (bytes.length === 0) return done(null, undefined);
    if (!isUtf8(bytes)) return reject('must be UTF-8, and must not be compressed');
    request.rawBody = bytes;
    const text = bytes.toString();
    parse(request, text, (error, body) => {
      if (error !== null) return reject(parseProblem(text));
      const repeated = repeatedName(text, body);
      if (repeated !== undefined) return reject(`contains the duplicate key ${repeated.slice(0, 50)}`);
      // Strings are the common case, and parsing with access to the source text takes several times as long.
      done(null, names.some((name) => typeof body?.[name] === 'number') ? JSON.parse(text, revive) : body);
    });
  });
}

/** Fastify reports the same error for invalid JSON and for prototype poisoning. */
function parseProblem(text: string): string {
  try {
    JSON.parse(text);
    return 'has the key "__proto__" or "constructor.prototype"';
  } catch (error) {
    return `is not JSON: ${(error as Error).message}`;
  }
}

/** Encoders that use `%.17g` write 100.1 as 100.09999999999999, which stands for the shorter decimal. */
function decimalOf(value: number, source: string): string {
  const digits = (text: string): string => withoutExponent(text).replace(/(\.\d*?)0+$/, '$1');
  const isPrintedDouble = Number(value.toPrecision(15)) === value && digits(value.toPrecision(17)) === digits(source);
  return withoutExponent(isPrintedDouble ? String(value) : source);
}

/** Matches the strings and braces of a JSON text. Captures a string, and the colon that makes it a key. */
const TOKENS = /("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g;

/** Returns the first duplicate key of any object in `text`, in quotes. `body` is the parsed `text`. */
export function repeatedName(text: string, body: unknown): string | undefined {
  // Every key has a colon, so a flat object with as many keys as colons has no duplicate.
  let colons = 0;
  for (let at = text.indexOf(':'); at !== -1; at = text.indexOf(':', at + 1)) colons++;
  if (isRecord(body) && colons === Object.keys(body).length) return undefined;
  const objects: Set<string>[] = [];
  for (const [token, quoted = '', colon] of text.matchAll(TOKENS)) {
    if (token === '{') objects.push(new Set());
    if (token === '}') objects.pop();
    if (colon === undefined) continue;
    // "\u0061" is the key "a".
    const name: string = JSON.parse(quoted);
    if (objects.at(-1)?.has(name)) return quoted;
    objects.at(-1)?.add(name);
  }
  return undefined;
}
