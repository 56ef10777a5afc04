import { isUtf8 } from 'node:buffer';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { CodedError, serviceErrors } from './errors.ts';
import { notJsonError } from './problem.ts';

/**
 * Reads JSON bodies as fastify does, and rejects what it takes in silence: a name that an object has twice, of which the last would win,
 * and bytes that are not UTF-8, which would turn into other text. RFC 8259 leaves both to the reader, so two readers differ. A body of
 * no bytes is no body, whatever type its header names: many clients name one with every request. A compressed body is 415.
 */
export function parseJsonBodies(app: FastifyInstance): void {
  app.addHook('preParsing', (request, _reply, payload, done) => done(encodingRejection(request), payload));
  // fastify would hand on text as a body, and reject another type before it looks whether there is a body.
  app.removeContentTypeParser('text/plain');
  app.addContentTypeParser<Buffer>('*', { parseAs: 'buffer' }, (_request, bytes, done) => {
    done(bytes.length === 0 ? null : notJsonError(), undefined);
  });
  parseJson(app, new Set());
}

/**
 * In `scope`, the members `names` of a body that are numbers come as text, with the digits that were sent: a double has other ones
 * ("100.00000000000000001" would be 100), and writes small ones with an exponent.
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
    const text = bytes.toString();
    parse(request, text, (error, body) => {
      const sentence = error === null ? twice(text, body) : rejected(text);
      if (sentence === undefined) done(null, hasNumber(body, numbers) ? withNumbersAsText(text, numbers) : body);
      else done(new CodedError(serviceErrors.invalidRequest, sentence), undefined);
    });
  });
}

/** The compressing content codings of the IANA registry. Other values are ignored: some clients put a charset into the header. */
const COMPRESSED = /\b(gzip|deflate|br|compress|zstd|dcb|dcz|exi)\b/i;

function encodingRejection({ headers }: FastifyRequest): CodedError | null {
  const encoding = headers['content-encoding'];
  const hasBody = headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
  if (encoding === undefined || !COMPRESSED.test(encoding) || !hasBody) return null;
  const sentence = `The body has the content-encoding ${JSON.stringify(encoding.slice(0, 40))}: send it as it is.`;
  return new CodedError(serviceErrors.unsupportedMediaType, sentence);
}

/** Only such a body is read twice: text is the usual case, and reading with the digits at hand takes several times as long. */
function hasNumber(body: unknown, names: ReadonlySet<string>): boolean {
  if (names.size === 0 || typeof body !== 'object' || body === null) return false;
  return Object.entries(body).some(([name, value]) => typeof value === 'number' && names.has(name));
}

/** `text` has been read before: it is JSON without dangerous names. */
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
/** No amount is so long. */
const MAX_EXPONENT = 64;

/**
 * A number of JSON as decimal text of the same value without an exponent, which clients write without being asked (JavaScript and Python
 * write 0.00000012 as 1.2e-7). Unchanged where the exponent is out of all bounds.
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

function twice(text: string, body: unknown): string | undefined {
  const name = repeatedName(text, body);
  return name === undefined ? undefined : `The body names ${name} twice.`;
}

/** What the parser of fastify holds against a body: it says the same of JSON that is broken and of names that are dangerous. */
function rejected(text: string): string {
  try {
    JSON.parse(text);
    return 'The body must not have the names "__proto__" and "constructor.prototype".';
  } catch (error) {
    return `The body is not JSON: ${error instanceof Error ? error.message : String(error)}.`;
  }
}

const TOKENS = /"(?:[^"\\]|\\.)*"|[{}[\]:]/g;

/** The first name that an object in `text` has twice, in quotes; undefined when there is none. `body` is what `text` says. */
export function repeatedName(text: string, body: unknown): string | undefined {
  // Each name has its colon, so as many colons as names is the usual body, which needs no second look.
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
      // Escapes are read: "\u0061" is the name "a".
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
