import { parseJson, propertiesOf } from '@sluice/contract';
import { type ClientCertificate, CodedError, clientCertificateProblem } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { BrokerKind } from './broker-url.ts';

// A user who can edit an OrderBook chooses which Secret is read and which broker it is sent to. The Secret's content is
// therefore validated first, so that anything other than a broker login never leaves the pod.

const MAX_FILE_SIZE = 8 * 1024;
/** Matches `user:password`. Quotes, braces or slashes in the user name indicate other data that contains a colon. */
const LOGIN = /^([A-Za-z0-9._@+=~$-]{0,128}):([^\p{Cc}\p{Cs}]{1,512})$/u;
/**
 * Matches a bare Redis password. A password with spaces or braces must be prefixed with a colon to show that it is
 * intended.
 */
const PASSWORD = /^[^\p{Cc}\p{Cs}\s:{}[\]"]{1,512}$/u;
const JWT = /^[A-Za-z0-9_-]+\.[A-Za-z0-9_-]+\.[A-Za-z0-9_-]*$/;
const SEED = /^SU[A-Z2-7]{56}$/;
const EXPECTED: Readonly<Record<BrokerKind, string>> = {
  nats: 'a NATS credentials file or user:password',
  redis: 'user:password or a password',
  kafka: 'user:password',
};

/**
 * Returns the trimmed file content if it is safe to send to a broker. Otherwise throws SLUICE_PUBLISH_SECRET_FORMAT,
 * with a message that reveals none of the content.
 */
export function checkedCredentials(content: string, kind: BrokerKind): string {
  const text = content.trim();
  const problem = credentialsProblem(text, kind);
  if (problem === undefined) return text;
  const message = `The credentials for the broker ${problem}; they must be ${EXPECTED[kind]}. Nothing was sent.`;
  throw new CodedError(errors.publishSecretFormat, message);
}

function credentialsProblem(text: string, kind: BrokerKind): string | undefined {
  if (text === '') return 'are empty';
  if (text.length > MAX_FILE_SIZE) return `are longer than ${MAX_FILE_SIZE} characters`;
  if (text.includes('-----BEGIN')) {
    if (kind === 'nats' && isNatsCreds(text)) return undefined;
    return 'look like a key or a certificate';
  }
  const [, user = '', password = ''] = LOGIN.exec(text) ?? [];
  if (password === '' && !(kind === 'redis' && PASSWORD.test(text)))
    return 'are not a single line with a user name and a password';
  if (kind !== 'redis' && user === '') return 'have no user name';
  if (JWT.test(text) || JWT.test(password)) return 'look like a JSON Web Token for another service';
  if (password.startsWith('//')) return 'look like a URL';
  return undefined;
}

/**
 * Accepts only the format that `nsc` writes: a NATS JWT, a notice between rows of asterisks, and the user's NKey seed.
 */
function isNatsCreds(text: string): boolean {
  const lines = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  const [begin, jwt = '', end, ...rest] = lines;
  const seedAt = rest.findIndex((line) => /^-{5,6}BEGIN USER NKEY SEED-{5,6}$/.test(line));
  const [, seed = '', endOfSeed, ...after] = rest.slice(seedAt);
  return (
    /^-{5,6}BEGIN NATS USER JWT-{5,6}$/.test(begin ?? '') &&
    isNatsJwt(jwt) &&
    /^-{5,6}END NATS USER JWT-{5,6}$/.test(end ?? '') &&
    seedAt >= 0 &&
    rest.slice(0, seedAt).every((line) => !line.includes('---')) &&
    SEED.test(seed) &&
    /^-{5,6}END USER NKEY SEED-{5,6}$/.test(endOfSeed ?? '') &&
    after.every((line) => /^\*+$/.test(line))
  );
}

function isNatsJwt(text: string): boolean {
  if (!JWT.test(text)) return false;
  const header = Buffer.from(text.split('.', 1)[0] ?? '', 'base64url').toString('utf8');
  const { alg } = propertiesOf(parseJson(header));
  return alg === 'ed25519-nkey' || alg === 'ed25519';
}

/** Returns the CA bundle if its PEM blocks are all certificates. Otherwise throws SLUICE_PUBLISH_SECRET_FORMAT. */
export function checkedCa(content: string): string {
  const blocks = content.match(/-----BEGIN ([A-Z0-9 ]+)-----/g) ?? [];
  const only = blocks.every((begin) => begin === '-----BEGIN CERTIFICATE-----');
  if (blocks.length > 0 && only && content.length <= 64 * MAX_FILE_SIZE) return content;
  const message = 'The CA bundle for the broker must contain only PEM blocks of type CERTIFICATE, and at least one.';
  throw new CodedError(errors.publishSecretFormat, message);
}

/**
 * Returns the client certificate and its private key if they can be presented to a broker. Otherwise throws
 * SLUICE_PUBLISH_SECRET_FORMAT.
 */
export function checkedClientCertificate(cert: string, key: string): ClientCertificate {
  const problem = clientCertificateProblem(cert, key);
  if (problem === undefined) return { cert, key };
  const message = `The client certificate for the broker cannot be used: ${problem}. Provide a PEM-encoded certificate and its private key.`;
  throw new CodedError(errors.publishSecretFormat, message);
}
