import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { type BrokerServer, startHttpServer } from './server.ts';

/**
 * Starts a Prometheus server that scrapes `/metrics` from `targets` (`host:port`) every second. Resolves when it is
 * ready for queries. `program` defaults to the current version.
 */
export async function startPrometheus(
  targets: readonly string[],
  options: {
    readonly program?: string;
    readonly ruleFiles?: readonly string[];
    readonly jobs?: readonly object[];
  } = {},
): Promise<BrokerServer> {
  const program = options.program ?? join(await ensureBinaries(['prometheus']), 'prometheus');
  const config = {
    global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
    rule_files: options.ruleFiles ?? [],
    scrape_configs: [{ job_name: 'test', static_configs: [{ targets }] }, ...(options.jobs ?? [])],
  };
  return startHttpServer({
    name: 'prometheus',
    command: async (directory, port) => {
      const file = join(directory, 'prometheus.yml');
      await writeFile(file, stringify(config));
      const flags = [`--config.file=${file}`, `--storage.tsdb.path=${join(directory, 'data')}`];
      return [program, ...flags, `--web.listen-address=127.0.0.1:${port}`, '--log.level=error'];
    },
    ready: ['/-/ready', 200],
  });
}
