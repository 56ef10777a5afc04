import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { kubernetesReleases } from '../kubernetes-release.ts';
import { goModules, goPrograms, testPrograms } from './go-programs.ts';

const programs = { ...goPrograms, ...testPrograms };

/** The upstream Go module that determines the version of each program. */
const upstream: Partial<Record<keyof typeof programs, string>> = {
  kind: 'sigs.k8s.io/kind',
  etcd: 'go.etcd.io/etcd/server/v3',
  coredns: 'github.com/coredns/coredns',
  metricsServer: 'sigs.k8s.io/metrics-server',
  prometheus: 'github.com/prometheus/prometheus',
  networkPolicies: 'sigs.k8s.io/kube-network-policies',
  nats: 'github.com/nats-io/nats-server/v2',
  versitygw: 'github.com/versity/versitygw',
  fakeGcsServer: 'github.com/fsouza/fake-gcs-server',
};

function expectPinned(program: { module: string; version: string }, path: string): void {
  const mod = readFileSync(join(goModules, program.module, 'go.mod'), 'utf8');
  expect(mod).toMatch(
    new RegExp(`^(?:require )?\\s*${path} v${program.version.replaceAll('.', '\\.')}(?: // indirect)?$`, 'm'),
  );
  expect(readFileSync(join(goModules, program.module, 'go.sum'), 'utf8')).toContain(`${path} v${program.version} h1:`);
}

test.each(Object.entries(upstream))('the version shown for %s is the one that go.mod pins', (name, path) => {
  expectPinned(programs[name as keyof typeof programs], path);
});

test.each(['1.34', '1.37'] as const)('the version shown for Kubernetes %s is the one that go.mod pins', (name) => {
  expectPinned(kubernetesReleases[name], 'k8s.io/kubernetes');
});
