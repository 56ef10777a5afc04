import { isDeepStrictEqual } from 'node:util';
import { keyOf, PersistentVolumeClaim, Pod, rfc3339 } from '@sluice/runtime';
import { StorageClass } from '../../order-book/observe.ts';
import { quantityBytes } from '../../order-book/spec/quantity.ts';
import { capacityBytes, requestedBytes } from '../../order-book/volumes/claim-state.ts';
import type { Part, PartInput } from './part.ts';

/** The `parameters` of a StorageClass that select the behavior of the simulated driver. Sizes are quantities. */
export interface DriverParameters {
  /** Volumes are rounded up to a multiple of this size. */
  readonly roundUpTo?: string;
  readonly minimumSize?: string;
  /** A larger volume is not provisioned, and an expansion to a larger size fails. */
  readonly quota?: string;
  /** An expansion stays in FileSystemResizePending until another pod mounts the volume. */
  readonly needsRestart?: 'true';
  /** The resizer lacks RecoverVolumeExpansionFailure, so it records neither allocations nor errors on the claim. */
  readonly legacyResizer?: 'true';
}

export type SimulatedClass = StorageClass & { parameters?: DriverParameters };

/** How often a claim that waits for its StorageClass is retried. */
const RETRY_MS = 15_000;

/** Simulates the volume binder, a CSI driver with its resizer, and the kubelet's part of an expansion. */
export function volumes({ stage, client, wakeAt }: PartInput): Part {
  /** By claim UID: the size that waits for a restart, and the UID of the pod that had the volume mounted. */
  const pendingResizes = new Map<string, { readonly storage: string; readonly pod: string | undefined }>();
  let retryAt = 0;

  async function report(claim: PersistentVolumeClaim, status: Readonly<Record<string, unknown>>): Promise<void> {
    const present: Readonly<Record<string, unknown>> = { ...claim.status };
    if (Object.entries(status).every(([key, value]) => isDeepStrictEqual(present[key] ?? null, value))) return;
    const { uid, resourceVersion } = claim.metadata;
    const patch = { metadata: { uid, resourceVersion }, status };
    await client.mergePatch(PersistentVolumeClaim, keyOf(claim), patch, { subresource: 'status' });
  }

  function condition({ status }: PersistentVolumeClaim, type: string, message?: string): object {
    const lastTransitionTime =
      status?.conditions?.find((one) => one.type === type)?.lastTransitionTime ?? rfc3339(stage.clock.now());
    return { type, status: 'True', lastTransitionTime, ...(message !== undefined && { message }) };
  }

  function mountingPod({ metadata: { name, namespace = '' } }: PersistentVolumeClaim): string | undefined {
    const pod = stage.find(Pod, { namespace, name: name.replace(/^data-/, '') });
    return pod?.spec?.nodeName === undefined ? undefined : pod.metadata.uid;
  }

  function provision(claim: PersistentVolumeClaim, storageClass: SimulatedClass | undefined): Promise<void> {
    const storage = storageClass && allocate(claim, storageClass.parameters);
    if (storage !== undefined) return report(claim, { phase: 'Bound', capacity: { storage } });
    if (retryAt <= stage.clock.monotonic()) retryAt = stage.clock.monotonic() + RETRY_MS;
    wakeAt(retryAt);
    return report(claim, { phase: 'Pending' });
  }

  function expand(claim: PersistentVolumeClaim, parameters: DriverParameters = {}): Promise<void> {
    const storage = allocate(claim, parameters);
    const requested = claim.spec?.resources?.requests?.storage;
    const isLegacy = parameters.legacyResizer === 'true';
    const progress = (state: string): object =>
      isLegacy ? {} : { allocatedResources: { storage: requested }, allocatedResourceStatuses: { storage: state } };
    if (storage === undefined) {
      const message = `failed to expand pvc with rpc error: code = OutOfRange desc = ${requested} exceeds the quota of ${parameters.quota}`;
      const errors = isLegacy ? [] : [condition(claim, 'ControllerResizeError', message)];
      const conditions = [condition(claim, 'Resizing'), ...errors];
      return report(claim, { ...progress('ControllerResizeInfeasible'), conditions });
    }
    if (parameters.needsRestart !== 'true') return complete(claim, storage);
    pendingResizes.set(claim.metadata.uid ?? '', { storage, pod: mountingPod(claim) });
    const message = 'Waiting for user to (re-)start a pod to finish file system resize of volume on node.';
    const conditions = [condition(claim, 'FileSystemResizePending', message)];
    return report(claim, { ...progress('NodeResizePending'), conditions });
  }

  async function complete(claim: PersistentVolumeClaim, storage: string): Promise<void> {
    await report(claim, { capacity: { storage }, conditions: null, allocatedResourceStatuses: null });
    pendingResizes.delete(claim.metadata.uid ?? '');
  }

  return {
    async sync() {
      for (const claim of stage.objects(PersistentVolumeClaim)) {
        const name = claim.spec?.storageClassName ?? '';
        const storageClass: SimulatedClass | undefined = stage.find(StorageClass, { namespace: '', name });
        const pending = pendingResizes.get(claim.metadata.uid ?? '');
        if (claim.status?.phase !== 'Bound') await provision(claim, storageClass);
        else if (pending !== undefined) {
          const pod = mountingPod(claim);
          if (pod !== undefined && pod !== pending.pod) await complete(claim, pending.storage);
        } else if (requestedBytes(claim) > capacityBytes(claim) && storageClass?.allowVolumeExpansion === true) {
          await expand(claim, storageClass.parameters);
        }
      }
    },
  };
}

/** Returns the size that the driver provides for the claim's request, or undefined if that exceeds its quota. */
function allocate(claim: PersistentVolumeClaim, parameters: DriverParameters = {}): string | undefined {
  const { roundUpTo = '1', minimumSize = '0', quota } = parameters;
  const step = quantityBytes(roundUpTo) ?? 1;
  const bytes = Math.max(Math.ceil(requestedBytes(claim) / step) * step, quantityBytes(minimumSize) ?? 0);
  if (quota !== undefined && bytes > (quantityBytes(quota) ?? 0)) return undefined;
  if (bytes === requestedBytes(claim)) return claim.spec?.resources?.requests?.storage;
  return bytes % 2 ** 30 === 0 ? `${bytes / 2 ** 30}Gi` : String(bytes);
}
