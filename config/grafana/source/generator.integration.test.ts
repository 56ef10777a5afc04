import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { controlPlaneBinaries } from '../../../test-harness/control-plane/binaries.ts';
import { dashboards } from './index.ts';

test('kustomize builds ConfigMaps that the Grafana sidecar discovers and that fit a client-side apply', async () => {
  const { kubectl } = await controlPlaneBinaries();
  const folder = join(import.meta.dirname, '..');
  const { stdout } = await promisify(execFile)(kubectl, ['kustomize', folder]);
  const objects = parseAllDocuments(stdout).map((document) => document.toJS());
  for (const object of objects) {
    expect(object).toMatchObject({ kind: 'ConfigMap', metadata: { labels: { grafana_dashboard: '1' } } });
    expect(Buffer.byteLength(JSON.stringify(object))).toBeLessThan(250 * 1024);
  }
  expect(objects.flatMap(({ data }) => Object.keys(data)).sort()).toEqual(
    dashboards.map(({ uid }) => `${uid}.json`).sort(),
  );
});
