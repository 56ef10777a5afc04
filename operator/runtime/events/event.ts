import { hash } from 'node:crypto';
import { microTime } from '../kube/micro-time.ts';
import type { KubeObject } from '../kube/object.ts';
import type { Event } from '../kube/resources.ts';

/** A Kubernetes Event to record on an object. */
export interface EventInput {
  readonly type: 'Normal' | 'Warning';
  /** The reason for the event, in CamelCase and at most 128 characters. */
  readonly reason: string;
  /** The action taken, as a CamelCase verb of at most 128 characters (`action` in `events.k8s.io/v1`). */
  readonly action: string;
  /** A human-readable message, truncated to 1,024 bytes of UTF-8. */
  readonly note: string;
}

/** Identifies the component that reports events. */
export interface Reporter {
  /** Qualified name of the program, such as `sluice.dev/operator`. */
  readonly reportingController: string;
  /** ID of the reporting instance, typically the pod name. At most 128 characters. */
  readonly reportingInstance: string;
}

/** Builds an Event. Its name is derived from `unique`, which must differ between the Events of one object. */
export function newEvent(
  object: KubeObject,
  { type, reason, action, note }: EventInput,
  wallMs: number,
  unique: string,
  { reportingController, reportingInstance }: Reporter,
): Event {
  const { name, namespace, uid, resourceVersion } = object.metadata;
  const { apiVersion, kind } = object;
  const digest = hash('sha256', unique).slice(0, 16);
  return {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    metadata: { name: `${name.slice(0, 200)}.${digest}`, namespace: namespace ?? 'default' },
    eventTime: microTime(wallMs),
    reportingController,
    reportingInstance,
    action,
    reason,
    type,
    note: atMost(note, 1_024),
    regarding: JSON.parse(JSON.stringify({ apiVersion, kind, namespace, name, uid, resourceVersion })),
  };
}

/**
 * Truncates `text` to `bytes` bytes of UTF-8, the unit of the API server's limit. A partial last character is dropped.
 */
function atMost(text: string, bytes: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytes)).read);
}
