import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { chartDirectory, HELM_VERSION } from './helm.ts';

const read = (path: string): string => readFileSync(join(chartDirectory, path), 'utf8');
const chart = parse(read('Chart.yaml'));

test('the schema declares exactly the values of values.yaml', () => {
  const { global: _, enabled: __, ...properties } = JSON.parse(read('values.schema.json')).properties;
  expect(Object.keys(properties).sort()).toEqual(Object.keys(parse(read('values.yaml'))).sort());
});

test('the installation page states the Kubernetes version that the chart requires', () => {
  const [minimum] = /\d+\.\d+/.exec(chart.kubeVersion) ?? [];
  expect(read('../../docs/operations/installation.md')).toContain(`requires Kubernetes ${minimum} or later`);
});

test('HELM_VERSION is the version that go.mod pins', () => {
  expect(read('../../hack/go/helm/go.mod')).toContain(`helm.sh/helm/v4 v${HELM_VERSION}`);
});
