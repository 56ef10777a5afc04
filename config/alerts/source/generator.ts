import { stringify } from 'yaml';
import type { GeneratedFile, Generator } from '../../../hack/build/generate/generator.ts';
import { RUNBOOKS_PAGE, ruleGroups } from './rules.ts';
import { runbooksPage } from './runbooks-page.ts';

export const alertGenerator: Generator = {
  name: 'alerts',
  directories: [],
  files: () => {
    const spec = { groups: ruleGroups() };
    const resource = {
      apiVersion: 'monitoring.coreos.com/v1',
      kind: 'PrometheusRule',
      metadata: { name: 'sluice' },
      spec,
    };
    return [
      yamlFile('config/alerts/rules/sluice.rules.yaml', spec),
      yamlFile('config/alerts/prometheus-operator/prometheus-rule.yaml', resource),
      yamlFile('charts/sluice/files/sluice.rules.yaml', spec),
      { path: RUNBOOKS_PAGE, content: runbooksPage() },
    ];
  },
};

function yamlFile(path: string, value: object): GeneratedFile {
  const header = '# Generated from config/alerts/source by `make generate`; do not edit.\n';
  return { path, content: header + stringify(value, { lineWidth: 0 }) };
}
