import { isUtf8 } from 'node:buffer';
import type { FastifyInstance, FastifyRequest } from 'fastify';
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
 * Parses JSON bodies like fastify, but rejects two things that fastify silently accepts: duplicate keys (the last would
 * win) and invalid UTF-8 (the text would be altered). RFC 8259 leaves both to the parser, so two parsers can disagree.
 * An empty body counts as no body regardless of its content type, because many clients send that header with every
 * request. A compressed body is rejected with 415.
 */
export function parseJsonBodies(app: FastifyInstance): void {
  app.decorateRequest('rawBody', undefined);
  app.addHook('preParsing', (request, _reply, payload, done) => done(encodingRejection(request), payload));
  // By default, fastify accepts text bodies, and rejects other content types before checking whether there is a body.
  app.removeContentTypeParser('text/plain');
  app.addContentTypeParser<Buffer>('*', { parseAs: 'buffer' }, (_request, bytes, done) => {
    done(bytes.length === 0 ? null : notJsonError(), undefined);
  });
  parseJson(app, new Set());
}

/**
 * For the routes in `scope`, parses numbers in the body fields `names` as strings with the digits that were sent. A
 * double would lose digits ("100.00000000000000001" would become 100) and format small values with an exponent.
 */
export function keepNumbersAsText(scope: FastifyInstance, names: ReadonlySet<string>): void {
  parseJson(scope, names);
}

function parseJson(app: FastifyInstance, numbers: ReadonlySet<string>): void {
  const parse = app.getDefaultJsonParser('error', 'error');
  app.removeContentTypeParser('application/json');
  app.addContentTypeParser<Buffer>('application/json', { parseAs: 'buffer' }, (request, bytes, done) => {
    if (bytes.length === 0) {
      done(null, undefined);
      return;
    }
    if (!isUtf8(bytes)) {
      done(new CodedError(serviceErrors.invalidRequest, 'The body must be UTF-8.'), undefined);
      return;
    }
    request.rawBody = bytes;
    const text = bytes.toString();
    parse(request, text, (error, body) => {
      const message = error === null ? duplicateKeyMessage(text, body) : parseFailureMessage(text);
      if (message === undefined) done(null, hasNumber(body, numbers) ? withNumbersAsText(text, numbers) : body);
      else done(new CodedError(serviceErrors.invalidRequest, message), undefined);
    });
  });
}

/** The compressing content codings of the IANA registry. Other values are ignored: some clients put a charset into the header. */
const COMPRESSED = /\b(gzip|deflate|br|compress|zstd|dcb|dcz|exi)\b/i;

function encodingRejection({ headers }: FastifyRequest): CodedError | null {
  const encoding = headers['content-encoding'];
  const hasBody = headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
  if (encoding === undefined || !COMPRESSED.test(encoding) || !hasBody) return null;
  const message = `The body has the content-encoding ${JSON.stringify(encoding.slice(0, 40))}, which is not supported. Send the body uncompressed.`;
  return new CodedError(serviceErrors.unsupportedMediaType, message);
}

/**
 * Whether one of the fields `names` is a number. Only such a body is parsed twice: strings are the common case, and
 * parsing with access to the source text takes several times as long.
 */
function hasNumber(body: unknown, names: ReadonlySet<string>): boolean {
  if (names.size === 0 || typeof body !== 'object' || body === null) return false;
  for (const name in body) {
    if (typeof (body as Record<string, unknown>)[name] === 'number' && names.has(name)) return true;
  }
  return false;
}

/**
 * Parses `text` a second time, and returns the numbers in the fields `names` as decimal strings. The first parse has
 * established that `text` is valid JSON without prototype-poisoning keys.
 */
function withNumbersAsText(text: string, names: ReadonlySet<string>): unknown {
  return JSON.parse(text, (name: string, value: unknown, context?: { readonly source?: string }) => {
    if (typeof value !== 'number' || !names.has(name) || context?.source === undefined) return value;
    return plainDecimal(isPrintedDouble(value, context.source) ? String(value) : context.source);
  });
}

/**
 * Whether `source` is a double printed with 17 significant digits that stands for a decimal of at most 15. Encoders that use `%.17g`
 * write 100.1 as 100.09999999999999.
 */
function isPrintedDouble(value: number, source: string): boolean {
  const digits = (text: string): string => plainDecimal(text).replace(/(\.\d*?)0+$/, '$1');
  return Number(value.toPrecision(15)) === value && digits(value.toPrecision(17)) === digits(source);
}

const JSON_NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** The largest exponent that is expanded to a plain decimal. No valid amount has this many digits. */
const MAX_EXPONENT = 64;

/**
 * Converts a JSON number to an equal decimal string without an exponent. Clients emit exponents by default: JavaScript
 * and Python write 0.00000012 as 1.2e-7. Returns `source` unchanged if the magnitude of the exponent exceeds
 * MAX_EXPONENT.
 */
export function plainDecimal(source: string): string {
  const [, sign = '', whole = '', fraction = '', exponent] = JSON_NUMBER.exec(source) ?? [];
  const shift = Number(exponent ?? 0);
  if (exponent === undefined || Math.abs(shift) > MAX_EXPONENT) return source;
  const point = whole.length + shift;
  const digits = `${'0'.repeat(Math.max(0, 1 - point))}${whole}${fraction}`;
  const end = Math.max(1, point);
  const rest = digits.slice(end);
  const front = digits
    .slice(0, end)
    .padEnd(end, '0')
    .replace(/^0+(?=\d)/, '');
  return `${sign}${front}${rest === '' ? '' : `.${rest}`}`;
}

function duplicateKeyMessage(text: string, body: unknown): string | undefined {
  const name = repeatedName(text, body);
  return name === undefined ? undefined : `The request body contains the duplicate key ${name}.`;
}

/**
 * Explains why fastify's parser rejected a body. The parser reports the same error for invalid JSON and for
 * prototype-poisoning keys.
 */
function parseFailureMessage(text: string): string {
  try {
    JSON.parse(text);
    return 'The request body must not contain the keys "__proto__" or "constructor.prototype".';
  } catch (error) {
    return `The body is not JSON: ${error instanceof Error ? error.message : String(error)}.`;
  }
}

const TOKENS = /"(?:[^"\\]|\\.)*"|[{}[\]:]/g;

/**
 * Returns the first duplicate key of any object in `text`, in quotes, or undefined if there is none. `body` is the
 * parsed `text`.
 */
export function repeatedName(text: string, body: unknown): string | undefined {
  // Fast path: every key has a colon, so there is no duplicate if the number of colons equals the number of parsed
  // keys.
  const names = typeof body === 'object' && body !== null ? Object.keys(body).length : 0;
  let colons = 0;
  for (let at = text.indexOf(':'); at !== -1; at = text.indexOf(':', at + 1)) colons++;
  if (colons === names) return undefined;
  const objects: Set<string>[] = [];
  let last = '';
  for (const [token] of text.matchAll(TOKENS)) {
    if (token === '{' || token === '[') objects.push(new Set());
    else if (token === '}' || token === ']') objects.pop();
    else if (token !== ':') last = token;
    else {
      // Decode escapes: "\u0061" is the key "a".
      const name: unknown = JSON.parse(last);
      const object = objects.at(-1);
      if (typeof name !== 'string' || object?.has(name) === true) return shorten(last);
      object?.add(name);
    }
  }
  return undefined;
}

function shorten(quoted: string): string {
  return quoted.length > 50 ? `${quoted.slice(0, 48)}…"` : quoted;
}
