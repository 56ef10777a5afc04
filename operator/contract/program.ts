// The contract between the operator and all workload programs. Pods of the previous release keep running after an
// operator upgrade, so a name must keep its meaning for as long as that release uses it.

/** The environment variables that all programs share. */
export const variables = {
  host: 'SLUICE_HOST',
  port: 'SLUICE_PORT',
  metricsPort: 'SLUICE_ADMIN_PORT',
  /** Path of the Unix socket for administrators. */
  adminSocket: 'SLUICE_ADMIN_SOCKET',
  logLevel: 'SLUICE_LOG_LEVEL',
  /** `true` enables the access log. */
  accessLog: 'SLUICE_ACCESS_LOG',
  /** Paths of the certificate chain and the private key, in PEM format. */
  tlsCertificate: 'SLUICE_TLS_CERT',
  tlsKey: 'SLUICE_TLS_KEY',
  /** Directory for the program's persistent data. */
  data: 'SLUICE_DATA',
  podName: 'POD_NAME',
  podUid: 'POD_UID',
  podNamespace: 'POD_NAMESPACE',
  podIp: 'POD_IP',
} as const;

/** The client and metrics ports of every pod. */
export const SERVICE_PORT = 8080;
export const METRICS_PORT = 9090;

/** The HTTP paths that the kubelet and Prometheus request on `metricsPort`. */
export const paths = { live: '/healthz', ready: '/readyz', metrics: '/metrics' } as const;

/**
 * The exit code of a program that cannot start until a user corrects a flag or a file, which its last output line
 * names. Other failures exit with 1.
 */
export const EXIT_USAGE = 2;

/** The `auth` section of a program's configuration file, which specifies the tokens that clients must present. */
export interface AuthSettings {
  readonly jwt: {
    readonly issuer: string;
    readonly audience: string;
    readonly jwksURL?: string;
    /** PEM-encoded CA certificates that verify the issuer and `jwksURL`. */
    readonly ca?: string;
    /** A JSON Web Key Set, as an object or a JSON string. */
    readonly jwks?: unknown;
    /**
     * The revoked tokens: those whose `jti` or `uti` claim is in `ids`, and those whose `iat` is before `issuedBefore`
     * (RFC 3339).
     */
    readonly revoked?: { readonly ids?: readonly string[]; readonly issuedBefore?: string };
  };
}

/** Returns the name of a resource's pod with the given ordinal, which is also the name of that pod's own Lease. */
export function memberName(name: string, ordinal: number): string {
  return `${name}-${ordinal}`;
}

/**
 * Returns the ordinal in a member's name, or undefined for any other name. `most` is the maximum number of members that
 * the spec allows, at most 10. A name with a higher ordinal belongs to a foreign object.
 */
export function ordinalOf(name: string, member: string, most = 9): number | undefined {
  const text = member.startsWith(`${name}-`) ? member.slice(name.length + 1) : '';
  return /^\d$/.test(text) && Number(text) < most ? Number(text) : undefined;
}

/** Returns the pod of a Raft member, whose ID is the name of its pod, a dot and an identifier of its volume. */
export function podOf(id: string): string {
  return id.slice(0, id.lastIndexOf('.'));
}

/**
 * Formats a number for an annotation, zero-padded to 20 digits. JSON numbers lose precision above 2^53. Strings of
 * equal length sort in numeric order, which lets the admission policy detect a lowered high-water mark with a CEL
 * string comparison.
 */
export function paddedValue(value: bigint): string {
  if (value < 0n || value >= 10n ** 20n) throw new RangeError(`${value} does not fit into 20 digits`);
  return value.toString().padStart(20, '0');
}

/** The maximum of an OrderBook's `spec.replicas`. It also bounds the counts that other clients can write. */
export const MAX_MEMBERS = 9;
