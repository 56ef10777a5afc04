import { join } from 'node:path';
import { buildTools } from '../build-tools.ts';
import { layout } from '../layout.ts';
import type { Step } from '../steps.ts';
import { downloadFromConda } from './conda.ts';

/**
 * The newest Prometheus on conda-forge. It evaluates Sluice's rules, so the demo uses it instead of compiling the current
 * version for minutes. Debian's newer build lacks Kubernetes service discovery.
 */
export const PREBUILT_PROMETHEUS_VERSION = '2.34.0';

/** Returns the path of the binary, which is downloaded on first use. Requires micromamba. */
export async function prebuiltPrometheus(report: (line: string) => void): Promise<string> {
  const version = PREBUILT_PROMETHEUS_VERSION;
  const folder = join(layout().bin, `prometheus-${version}`);
  const program = join(folder, 'prometheus');
  const step: Step = {
    name: 'prebuilt-prometheus',
    version,
    inputs: [],
    after: [],
    outputs: [program],
    lane: 'download',
    run: (context) =>
      downloadFromConda({ packages: ['prometheus'], version, programs: ['prometheus'] }, folder, context),
  };
  await buildTools([step], { path: `${folder}.lock`, doing: 'downloading Prometheus', report });
  return program;
}
