// What the operator and all programs in pods say to each other. Programs of the version before go on in the pods that they run in, so a
// name here never changes its meaning: a new one comes beside it.

/** Variables of the environment. */
export const variables = {
  host: 'SLUICE_HOST',
  port: 'SLUICE_PORT',
  metricsPort: 'SLUICE_ADMIN_PORT',
  /** Path of the Unix socket for administrators. */
  adminSocket: 'SLUICE_ADMIN_SOCKET',
  logLevel: 'SLUICE_LOG_LEVEL',
  /** Paths of certificates and key, PEM. */
  tlsCertificate: 'SLUICE_TLS_CERT',
  tlsKey: 'SLUICE_TLS_KEY',
  /** Folder of what the program keeps. */
  data: 'SLUICE_DATA',
  podName: 'POD_NAME',
  podUid: 'POD_UID',
  podNamespace: 'POD_NAMESPACE',
  podIp: 'POD_IP',
} as const;

/** Ports of every pod. */
export const SERVICE_PORT = 8080;
export const METRICS_PORT = 9090;

/** What the kubelet and Prometheus ask for on `metricsPort`. */
export const paths = { live: '/healthz', ready: '/readyz', metrics: '/metrics' } as const;

/** Exit code of a program that cannot start until a person changes a flag or a file; its last line says which. Other failures are 1. */
export const EXIT_USAGE = 2;

/** `auth` in the file of a program: whose tokens it asks for. */
export interface AuthSettings {
  readonly jwt: {
    readonly issuer: string;
    readonly audience: string;
    readonly jwksURL?: string;
    /** JSON Web Key Set, as it is or as text. */
    readonly jwks?: unknown;
    /** Tokens that no longer count: by `jti`, and by an `iat` before this time (RFC 3339). */
    readonly revoked?: { readonly ids?: readonly string[]; readonly issuedBefore?: string };
  };
}

/** Name of the pod `ordinal` of a resource, and of the Lease that belongs to it alone. */
export function memberName(name: string, ordinal: number): string {
  return `${name}-${ordinal}`;
}

/** The ordinal in the name of a member; undefined for any other name. Spec allows `most` members, up to 10: a larger number was made by somebody else. */
export function ordinalOf(name: string, member: string, most = 9): number | undefined {
  const text = member.startsWith(`${name}-`) ? member.slice(name.length + 1) : '';
  return /^\d$/.test(text) && Number(text) < most ? Number(text) : undefined;
}

/**
 * A number as it stands in an annotation: 20 digits, zero-padded. JSON numbers lose digits above 2^53, and text of equal length compares
 * like the number, which is how the admission policy (CEL on strings) knows that a high-water mark fell.
 */
export function paddedValue(value: bigint): string {
  if (value < 0n || value >= 10n ** 20n) throw new RangeError(`${value} does not fit into 20 digits`);
  return value.toString().padStart(20, '0');
}
