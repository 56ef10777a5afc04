import type { AppDeployment, AppRelease } from '@sluice/api';
import { parseJson, REVISION_SPEC_ANNOTATION } from '@sluice/contract';
import { isRecord, type ReplicaSet } from '@sluice/runtime';
import { APP_CONTAINER } from '../names.ts';
import { VERSION_ANNOTATION } from '../resources/objects.ts';

type Spec = AppDeployment['spec'];

/** Returns the spec with another release. Containers and gates that name the application's image, such as migrations, follow it. */
export function specWithRelease(spec: Spec, { version, image }: AppRelease): Spec {
  const released = { ...structuredClone(spec), version, image };
  const pod = released.template?.spec;
  const jobs = released.gates?.map(({ job }) => job);
  // The template is not validated yet.
  const containers: unknown[] = [pod?.initContainers, pod?.containers, jobs].flat();
  for (const container of containers) {
    if (isRecord(container) && container.image === spec.image) Object.assign(container, { image });
  }
  return released;
}

/** Returns the release of a revision. The recorded image takes precedence, because a webhook may rewrite the template's. */
export function releaseOfSet(replicaSet: ReplicaSet | undefined): AppRelease | undefined {
  const annotations = replicaSet?.metadata.annotations;
  const version = annotations?.[VERSION_ANNOTATION];
  const recorded = parseJson(annotations?.[REVISION_SPEC_ANNOTATION]);
  const container = replicaSet?.spec?.template?.spec?.containers.find(({ name }) => name === APP_CONTAINER);
  const image = isRecord(recorded) ? recorded.image : container?.image;
  return version !== undefined && typeof image === 'string' ? { version, image } : undefined;
}
