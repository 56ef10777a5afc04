import { readFileSync } from 'node:fs';
import { mkdir, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { type CommandOptions, run } from '../command.ts';
import { contentDigest } from '../files.ts';
import type { Step } from '../steps.ts';
import { withDownloadedGo } from './go-toolchain.ts';

/** A Go module under hack/go and the binaries that are built from it. */
export interface GoProgram {
  readonly name: string;
  readonly version: string;
  /** Directory under hack/go. Its go.mod and go.sum pin all dependencies. */
  readonly module: string;
  /** Maps each package to build to the path of its binary, relative to the output directory. */
  readonly programs: Readonly<Record<string, string>>;
  readonly tags?: string;
  readonly linkerFlags?: string;
  /** Symlink names for a multi-call binary, which selects its behavior by the name it is invoked with. */
  readonly names?: readonly string[];
  /** The conda-forge packages that contain the binaries (programs.ts). */
  readonly conda?: readonly string[];
  /** The version of those packages, if it is not `version`. */
  readonly condaVersion?: string;
}

/** Release 3.x.y of Prometheus is version 0.3xx.y of its Go module. */
export const PROMETHEUS_VERSION = '3.13.0';

/**
 * The binaries of the cluster, its add-ons and the tests' control plane. A test checks that the versions match the go.mod files. Programs
 * share a module so that the Kubernetes client and gRPC are compiled only once.
 */
export const goPrograms = {
  kind: { name: 'kind', version: '0.33.0', module: 'kind', programs: { 'sigs.k8s.io/kind': 'kind' } },
  etcd: { name: 'etcd', version: '3.6.5', module: 'system', programs: { 'go.etcd.io/etcd/server/v3': 'etcd' } },
  node: { name: 'node-agent', version: '1', module: 'node', programs: { './agent': 'agent', './pause': 'pause' } },
  coredns: {
    name: 'coredns',
    version: '1.12.1',
    module: 'system',
    programs: { './coredns': 'coredns' },
    conda: ['coredns'],
    condaVersion: '1.8.4',
  },
  metricsServer: {
    name: 'metrics-server',
    version: '0.9.0',
    module: 'addons',
    programs: { 'sigs.k8s.io/metrics-server/cmd/metrics-server': 'metrics-server' },
  },
  // Prometheus is built from source, because Debian's package lacks Kubernetes service discovery.
  prometheus: {
    name: 'prometheus',
    version: '0.313.0',
    module: 'addons',
    programs: { 'github.com/prometheus/prometheus/cmd/prometheus': 'prometheus' },
    tags: 'remove_all_sd,enable_kubernetes_sd',
    linkerFlags: `-X github.com/prometheus/common/version.Version=${PROMETHEUS_VERSION}`,
  },
  // The node agent only sets up routing, so this program enforces NetworkPolicies.
  // kind's own network daemon uses the same module.
  networkPolicies: {
    name: 'kube-network-policies',
    version: '0.8.0',
    module: 'system',
    programs: { 'sigs.k8s.io/kube-network-policies/cmd': 'kube-network-policies' },
  },
} as const satisfies Record<string, GoProgram>;

/** Binaries that only tests and benchmarks use. They are built on first use. */
export const testPrograms = {
  // NATS is built from source, because Debian 12 ships version 2.9, which cannot sync to disk before it acknowledges.
  nats: {
    name: 'nats-server',
    version: '2.15.2',
    module: 'nats',
    programs: { 'github.com/nats-io/nats-server/v2': 'nats-server' },
  },
  // An S3 gateway backed by a directory, for backup tests.
  versitygw: {
    name: 'versitygw',
    version: '1.8.0',
    module: 'versitygw',
    programs: { 'github.com/versity/versitygw/cmd/versitygw': 'versitygw' },
  },
  // An emulator of Google Cloud Storage, for backup tests.
  fakeGcsServer: {
    name: 'fake-gcs-server',
    version: '1.56.1',
    module: 'fake-gcs-server',
    programs: { 'github.com/fsouza/fake-gcs-server': 'fake-gcs-server' },
  },
} as const satisfies Record<string, GoProgram>;

export const goModules = resolve(import.meta.dirname, '../../../go');

/**
 * Compiling the Kubernetes client takes most of the time of the `system` module. Its programs only watch a few objects,
 * so the client is compiled without inlining.
 */
const SYSTEM_FLAGS = ['-gcflags', 'k8s.io/...=-dwarf=false -l'];

/** The step that builds a program into `bin`, statically linked and without cgo. */
export function goStep(program: GoProgram, bin: string): Step {
  const folder = join(goModules, program.module);
  const outputs = Object.values(program.programs).map((path) => join(bin, path));
  const names = program.names ?? [];
  return {
    name: program.name,
    version: program.version,
    inputs: [contentDigest(folder), program.tags ?? '', program.linkerFlags ?? '', ...names],
    after: [],
    outputs: [...outputs, ...names.map((name) => join(bin, name))],
    lane: 'compile',
    run: async ({ log, signal }) => {
      for (const [source, path] of Object.entries(program.programs)) {
        const output = join(bin, path);
        const temporary = `${output}.${process.pid}.tmp`;
        await mkdir(dirname(output), { recursive: true });
        const flags = ['-tags', program.tags ?? '', '-ldflags', `-s -w ${program.linkerFlags ?? ''}`.trim()];
        if (program.module === 'system') flags.push(...SYSTEM_FLAGS);
        await run('go', ['build', ...flags, '-o', temporary, source], {
          cwd: folder,
          env: goEnvironment(),
          log,
          signal,
        });
        await rename(temporary, output);
      }
      for (const name of names) {
        await rm(join(bin, name), { force: true });
        await symlink(Object.values(program.programs)[0] ?? '', join(bin, name));
      }
    },
  };
}

/** Returns the environment for Go builds, which use the user's Go caches. */
export function goEnvironment(env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  return { ...withDownloadedGo(env), ...parseEnv(readFileSync(join(goModules, 'build.env'), 'utf8')) };
}

/**
 * Returns the source directory of `dependency` at the version pinned in the go.mod of `module`, downloading it if
 * necessary.
 */
export async function moduleSources(module: string, dependency: string, options: CommandOptions = {}): Promise<string> {
  const cwd = join(goModules, module);
  const answer = await run('go', ['mod', 'download', '-json', dependency], { ...options, cwd, env: goEnvironment() });
  return (JSON.parse(answer) as { readonly Dir: string }).Dir;
}
