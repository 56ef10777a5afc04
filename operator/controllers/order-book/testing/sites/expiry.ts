import type { Site } from './site.ts';
import { BUCKET, REPLICA_BUCKET, type Store } from './stores.ts';
import type { World } from './world.ts';

/**
 * Applies a bucket rule that expires objects after a day or more. A run is far shorter, so the rule acts as if the present
 * state had lasted that long: it removes every history that is closed or that no backup pod writes, and the ownership
 * record unless the backup pod of the current writer runs and keeps it fresh.
 */
export function expireOldObjects({ stores, sites, record }: World): void {
  for (const store of stores.all) {
    const writers = sites.filter((site) => writesTo(site, store));
    for (const history of store.histories) {
      const isOpen = !store.fenced.includes(history);
      const isWritten = writers.some(({ kubelet }) => kubelet.backup?.folder() === history);
      if (!isOpen || !isWritten) store.erase(store.names(`${history}/`));
    }
    // A replaced primary that can reach the store reads the record within seconds, so that state cannot last.
    const isAboutToRead = (site: Site): boolean => record.isServing(site) && !site.isDown('target');
    if (writers.every((site) => record.isReplaced(site) && !isAboutToRead(site))) store.erase(store.records);
  }
}

function writesTo({ kubelet }: Site, { description }: Store): boolean {
  return kubelet.backup?.store.description === description.replace(REPLICA_BUCKET, BUCKET);
}
