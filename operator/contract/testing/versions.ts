import previous from './1.0.0.json' with { type: 'json' };

/**
 * The contract of the previous release: what its operator wrote for a given spec, and what its workloads reported. Its
 * pods keep running when the operator is upgraded, so both sides are tested against it.
 */
export const versions = [{ version: '1.0.0', ...previous }] as const;

/** Returns the failure message of a contract test. */
export function advice(version: string): string {
  return `version ${version} writes or expects this, and runs beside the current version during an upgrade`;
}
