import { condaProgram } from './conda-program.ts';

/**
 * The newest Prometheus on conda-forge. It evaluates Sluice's rules, so the demo uses it instead of compiling the current
 * version for minutes. Debian's newer build lacks Kubernetes service discovery.
 */
export const PREBUILT_PROMETHEUS_VERSION = '2.34.0';

/** Returns the path of the binary, which is downloaded on first use. Requires micromamba. */
export function prebuiltPrometheus(report: (line: string) => void): Promise<string> {
  return condaProgram({ name: 'prometheus', version: PREBUILT_PROMETHEUS_VERSION, program: 'prometheus' }, report);
}
