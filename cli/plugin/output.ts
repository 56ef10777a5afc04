import { formatYaml } from '../manifests/kubectl-yaml.ts';
import type { OutputFormat } from './flags.ts';

/** Serializes data for `-o`. YAML is quoted so that YAML 1.1 parsers, such as kubectl's, read the same values. */
export function formatData(data: unknown, format: OutputFormat): string {
  if (format === 'json') return JSON.stringify(data, undefined, 2);
  return formatYaml(data).replace(/\n$/, '');
}
