import type { Node, PersistentVolumeClaim, Pod } from '@sluice/runtime';
import type { ClientNames } from '../inventory/drain-clients.ts';
import type { CoreEvent } from '../inventory/events.ts';
import type { Installation } from '../inventory/operator.ts';
import type { SluiceResource } from '../inventory/resources.ts';

/** The objects in one namespace that can explain why a pod fails. Objects that the user may not read are absent. */
export interface Surroundings {
  /** Warning events, newest first. */
  readonly events: readonly CoreEvent[];
  readonly claims: readonly PersistentVolumeClaim[];
  /** The nodes of pods that are not serving. */
  readonly nodes: readonly Node[];
  readonly nowMs: number;
}

export type Certificate = { readonly secret: string } & (
  | { readonly state: 'missing' | 'invalid' }
  | { readonly state: 'parsed'; readonly notBeforeMs: number; readonly notAfterMs: number }
);

/** The input of an assessment. A field is undefined if it could not be read. */
export interface Observed extends Surroundings {
  readonly resource: SluiceResource;
  readonly pods: readonly Pod[] | undefined;
  readonly operators: readonly Installation[] | undefined;
  readonly certificate: Certificate | undefined;
  readonly clientNames?: ClientNames;
}
