import { createHash, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

/** The TLS key of one process. It exists only in memory, and peers identify it by its pin. */
export interface ProcessKey {
  /** The private key in PKCS #8 format, PEM-encoded. */
  readonly key: string;
  /** A self-signed certificate for the key, PEM-encoded. */
  readonly certificate: string;
  /** SHA-256 of the public key (SPKI, DER), base64url. */
  readonly pin: string;
}

/** Generates a key and a self-signed certificate. Peers pin the key, so no CA or Secret is needed. */
export function createProcessKey(podName: string): ProcessKey {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  const body = certificateBody(podName, spki);
  const signature = sign('sha256', body, privateKey);
  const der = sequence(body, ecdsaWithSha256, tagged(0x03, Buffer.of(0), signature));
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    certificate: `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`,
    pin: pinOf(publicKey),
  };
}

export function pinOf(publicKey: KeyObject): string {
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(spki).digest('base64url');
}

/** Returns the pin of the key that the peer authenticated with, or undefined if it presented no certificate. */
export function pinOfPeer(socket: TLSSocket): string | undefined {
  const certificate = socket.getPeerX509Certificate();
  return certificate && pinOf(certificate.publicKey);
}

/** Builds a minimal TBSCertificate (RFC 5280, section 4.1). */
function certificateBody(podName: string, spki: Buffer): Buffer {
  const version3 = tagged(0xa0, tagged(0x02, Buffer.of(2)));
  const serial = tagged(0x02, Buffer.of(1));
  const commonName = sequence(objectId('550403'), tagged(0x0c, Buffer.from(podName.slice(0, 64))));
  const name = sequence(tagged(0x31, commonName));
  // The validity period is never checked. Peers compare the pin, which is published in the Kubernetes API for the
  // lifetime of the process.
  const always = sequence(generalizedTime('20200101000000Z'), generalizedTime('99991231235959Z'));
  return sequence(version3, serial, ecdsaWithSha256, name, always, name, spki);
}

/** Encodes a DER value as its tag, length and content. */
function tagged(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

function sequence(...parts: readonly Buffer[]): Buffer {
  return tagged(0x30, ...parts);
}

function objectId(hex: string): Buffer {
  return tagged(0x06, Buffer.from(hex, 'hex'));
}

function generalizedTime(text: string): Buffer {
  return tagged(0x18, Buffer.from(text));
}

const ecdsaWithSha256 = sequence(objectId('2a8648ce3d040302'));
