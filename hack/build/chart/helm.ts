import { resolve } from 'node:path';
import { ensureGoTool } from './go-tool.ts';

/** The version that hack/go/helm/go.mod pins. */
export const HELM_VERSION = '4.2.0';

export const chartDirectory = resolve(import.meta.dirname, '../../../charts/sluice');

/**
 * Returns the path of the pinned Helm, which is downloaded or compiled on first use. Compiling takes minutes; `report`
 * receives the progress. Set SLUICE_HELM to the path of another Helm binary to use that instead.
 */
export async function helmPath(report?: (line: string) => void): Promise<string> {
  if (process.env.SLUICE_HELM) return process.env.SLUICE_HELM;
  const program = {
    name: 'helm',
    version: HELM_VERSION,
    module: 'helm',
    programs: { 'helm.sh/helm/v4/cmd/helm': 'helm' },
    linkerFlags: `-X helm.sh/helm/v4/internal/version.version=v${HELM_VERSION}`,
    conda: ['kubernetes-helm'],
  };
  return ensureGoTool(program, report);
}
