/** Returns a short description of the problem, or undefined if the check passes. Must not throw or block. */
export type HealthCheck = () => string | undefined;

export interface HealthReport {
  readonly ok: boolean;
  /** Maps each check name to 'ok' or to a description of the problem. */
  readonly checks: Readonly<Record<string, string>>;
}

/**
 * Named checks behind /healthz and /readyz. Liveness should fail when a restart would help, and readiness when the
 * process should receive no requests.
 */
export interface Health {
  addLiveness(name: string, check: HealthCheck): void;
  addReadiness(name: string, check: HealthCheck): void;
  /** Fails readiness permanently, regardless of the checks. This is the first step of a graceful shutdown. */
  drain(): void;
  readonly draining: boolean;
  /** The HTTP service increments it while draining, both when a request arrives and when it gets its response. */
  lateRequests: number;
  live(): HealthReport;
  ready(): HealthReport;
}

export function createHealth(): Health {
  const liveness = new Map<string, HealthCheck>();
  const readiness = new Map<string, HealthCheck>();
  let draining = false;
  readiness.set('shutdown', () => (draining ? 'shutting down' : undefined));
  return {
    addLiveness: (name, check) => void liveness.set(name, check),
    addReadiness: (name, check) => void readiness.set(name, check),
    drain: () => {
      draining = true;
    },
    get draining() {
      return draining;
    },
    lateRequests: 0,
    live: () => report(liveness),
    ready: () => report(readiness),
  };
}

function report(checks: ReadonlyMap<string, HealthCheck>): HealthReport {
  let ok = true;
  const results: Record<string, string> = {};
  for (const [name, check] of checks) {
    const problem = check();
    results[name] = problem ?? 'ok';
    if (problem !== undefined) ok = false;
  }
  return { ok, checks: results };
}
