import { Pod } from '@sluice/runtime';
import { containerOf, onEngine } from '../deploy/containers.ts';
import { DEMO_NAMESPACE } from './endpoints.ts';
import type { Command, Demo } from './story.ts';

export interface Kill extends Command {
  /** Reports whether the kubelet has replaced the killed container, and the new one is ready. */
  hasRestarted(): Promise<boolean>;
}

/** Returns the command that sends SIGKILL to a pod's main container. Deleting the pod would let it hand over first. */
export async function killCommand({ client }: Demo, pod: string): Promise<Kill> {
  const key = { namespace: DEMO_NAMESPACE, name: pod };
  const { node, id } = await containerOf(client, key, undefined);
  const args = ['exec', node, 'ctr', '-n', 'k8s.io', 'tasks', 'kill', '-s', 'KILL', id];
  return {
    text: `docker ${args.join(' ')}`,
    run: () => onEngine(...args).then(() => ''),
    async hasRestarted() {
      const [container] = (await client.get(Pod, key))?.status?.containerStatuses ?? [];
      return container?.ready === true && container.containerID?.endsWith(id) === false;
    },
  };
}
