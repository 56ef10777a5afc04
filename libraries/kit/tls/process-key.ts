import { createHash, generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { AsnConvert } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';

/** The TLS key of one process. It exists only in memory, and peers identify it by its pin. */
export interface ProcessKey {
  /** The private key in PKCS #8 format, PEM-encoded. */
  readonly key: string;
  /** A self-signed certificate for the key, PEM-encoded. */
  readonly certificate: string;
  /** SHA-256 of the public key (SPKI, DER), base64url. */
  readonly pin: string;
}

const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const COMMON_NAME = '2.5.4.3';

/** Generates a key and a self-signed certificate. Peers pin the key, so no CA or Secret is needed. */
export function createProcessKey(podName: string): ProcessKey {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const value = new x509.AttributeValue({ utf8String: podName.slice(0, 64) });
  const name = new x509.Name([
    new x509.RelativeDistinguishedName([new x509.AttributeTypeAndValue({ type: COMMON_NAME, value })]),
  ]);
  const signatureAlgorithm = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    serialNumber: Uint8Array.of(1).buffer,
    signature: signatureAlgorithm,
    issuer: name,
    subject: name,
    // Peers never check the validity. They compare the pin, which is published for the lifetime of the process.
    validity: new x509.Validity({ notBefore: new Date('2020-01-01'), notAfter: new Date('9999-12-31') }),
    subjectPublicKeyInfo: AsnConvert.parse(
      publicKey.export({ type: 'spki', format: 'der' }),
      x509.SubjectPublicKeyInfo,
    ),
  });
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), privateKey);
  const signatureValue = Uint8Array.from(signature).buffer;
  const der = AsnConvert.serialize(new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue }));
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    certificate: new X509Certificate(Buffer.from(der)).toString(),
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
