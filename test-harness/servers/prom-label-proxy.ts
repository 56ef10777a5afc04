import { ensureGoTool } from '../../hack/build/chart/go-tool.ts';

/** The version that hack/go/prom-label-proxy/go.mod pins. */
export const PROM_LABEL_PROXY_VERSION = '0.16.0';

/** Returns the path of prom-label-proxy, which is compiled on first use. */
export function promLabelProxyPath(): Promise<string> {
  return ensureGoTool({
    name: 'prom-label-proxy',
    version: PROM_LABEL_PROXY_VERSION,
    module: 'prom-label-proxy',
    programs: { 'github.com/prometheus-community/prom-label-proxy': 'prom-label-proxy' },
  });
}
