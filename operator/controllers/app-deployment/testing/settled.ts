import type { AppDeployment } from '@sluice/api';
import { World } from './world.ts';

/** Versions that are named `bad…` never get ready. */
export const behaviour = (version: string) => ({ broken: version.startsWith('bad'), connections: 1 });
/** Rounds in which everybody does their work, until nothing has moved for some; `check` sees each. */
export function settle(world: World, check: () => void = () => {}): void {
  const picture = () => JSON.stringify([world.app.status, [...world.replicaSets.values()], [...world.pods.values()]]);
  for (let round = 0, quiet = 0, before = picture(); quiet < 3; round += 1) {
    if (round === 200) throw new Error(`nothing settles: ${before}`);
    world.look();
    world.act();
    check();
    world.replicaSetController();
    check();
    for (const name of [...world.pods.keys()]) world.kubelet(name);
    check();
    world.gateway();
    world.tick(1);
    const after = picture();
    quiet = after === before ? quiet + 1 : 0;
    before = after;
  }
}

/** An app whose pods all serve. */
export function running(spec: Partial<AppDeployment['spec']> = {}): World {
  const world = new World(behaviour, spec);
  settle(world);
  world.tick(world.app.spec.minReadySeconds);
  settle(world);
  if (world.ready() !== world.app.spec.replicas) throw new Error(`${world.ready()} pods are ready`);
  return world;
}

export const condition = (world: World, type: string) => world.app.status?.conditions?.find((one) => one.type === type);
