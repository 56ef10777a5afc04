import type { CounterSettings } from '@sluice/contract';
import { ConfigMap, keyOf, Pod } from '@sluice/runtime';
import type { ApiServerModel } from '@sluice/runtime/testing';
import { runningStatus } from '../../../testing/cluster/pod-lifecycle.ts';
import { isReady } from '../../../testing/cluster/pod-state.ts';
import { Replica, type Surroundings } from './replica.ts';

/** Runs a replica in each pod, restarts it when it exits, and stops it gracefully when its pod is deleted. */
export class Kubelet {
  private readonly world: Surroundings;
  private readonly model: ApiServerModel;
  private readonly byPod = new Map<string, Replica>();

  constructor(world: Surroundings, model: ApiServerModel) {
    this.world = world;
    this.model = model;
  }

  /** The processes that have not exited. */
  get replicas(): Replica[] {
    return [...this.byPod.values()].filter(({ process }) => !process.hasExited);
  }

  async sync(): Promise<void> {
    const pods = this.model.objects(Pod);
    for (const [uid, replica] of this.byPod) {
      if (pods.some(({ metadata }) => metadata.uid === uid)) continue;
      replica.kill();
      this.byPod.delete(uid);
    }
    for (const pod of pods) await this.syncPod(pod);
  }

  private async syncPod(pod: Pod): Promise<void> {
    const { client, clock } = this.world;
    const { uid = '', deletionTimestamp } = pod.metadata;
    const replica = this.byPod.get(uid);
    const isRunning = replica?.process.hasExited === false;
    if (deletionTimestamp === undefined && !isRunning) this.startContainer(pod);
    if (this.world.isApiServerDown) return;
    if (deletionTimestamp !== undefined && !isRunning) {
      await client.delete(Pod, keyOf(pod), { preconditions: { uid }, gracePeriodSeconds: 0 });
      return;
    }
    if (deletionTimestamp !== undefined) void replica?.stop();
    const passesProbe = replica?.isReady === true;
    if (passesProbe === isReady(pod)) return;
    const status = runningStatus(pod, clock.now(), !passesProbe);
    await client.mergePatch(Pod, keyOf(pod), { status }, { subresource: 'status' });
  }

  private startContainer(pod: Pod): void {
    const { uid = '', namespace = '' } = pod.metadata;
    const name = pod.spec?.volumes?.find((volume) => volume.name === 'config')?.configMap?.name ?? '';
    const text = this.model.peek(ConfigMap, { namespace, name })?.data?.['config.json'];
    if (text !== undefined) this.byPod.set(uid, new Replica(this.world, pod, JSON.parse(text) as CounterSettings));
  }
}
