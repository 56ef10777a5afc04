import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { createScreen, during } from '../../../cli/screen/screen.ts';
import { goPrograms } from '../cluster/from-source/go-programs.ts';
import { programImage } from '../cluster/from-source/program-image.ts';
import { layout } from '../cluster/layout.ts';
import { publishedImages } from '../cluster/published-images.ts';
import { installPrometheus } from './prometheus.ts';

const available = {
  metadata: { generation: 1 },
  spec: { replicas: 1 },
  status: { observedGeneration: 1, replicas: 1, updatedReplicas: 1, availableReplicas: 1 },
};

/** Installs Prometheus with stand-ins for docker, kind and kubectl. Returns what was loaded and what was applied. */
async function install(images: 'pulled' | 'built') {
  const cache = await mkdtemp(join(tmpdir(), 'sluice-cache-'));
  vi.stubEnv('XDG_CACHE_HOME', cache);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await rm(cache, { recursive: true });
  });
  const { bin, state } = layout();
  const loads = join(cache, 'loads');
  await mkdir(bin, { recursive: true });
  await writeFile(loads, '');
  await writeFile(state, JSON.stringify({ path: { engine: 'running', images } }));
  await writeFile(join(bin, 'docker'), '#!/bin/sh\n', { mode: 0o755 });
  const kind = `#!/bin/sh\ncase "$1" in get) echo node;; load) echo "$5" >> '${loads}';; esac\n`;
  await writeFile(join(bin, 'kind'), kind, { mode: 0o755 });
  let overlay = '';
  const kubectl = async (...args: readonly string[]) => {
    if (args[0] === 'apply') overlay = await readFile(join(args.at(-1) ?? '', 'kustomization.yaml'), 'utf8');
    return JSON.stringify(available);
  };
  const screen = createScreen(systemClock, { write: () => true });
  await during(screen, 'Prometheus', (step) => installPrometheus(kubectl, step));
  const [{ newName, newTag }] = parse(overlay).images;
  return { loaded: (await readFile(loads, 'utf8')).trim(), applied: `${newName}:${newTag}` };
}

test('the containerd image store: nodes pull a published image, because kind cannot load it', async () => {
  const image = publishedImages.prometheus;
  expect(await install('pulled')).toEqual({ loaded: '', applied: image });
});

test('an image that was built without a registry is loaded into the nodes', async () => {
  const image = programImage(goPrograms.prometheus);
  expect(await install('built')).toEqual({ loaded: image, applied: image });
});
