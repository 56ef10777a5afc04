import { OrderBook, SequenceCounter } from '@sluice/api';
import { RESTARTED_ANNOTATION } from '@sluice/contract';
import { keyOf, type Resource } from '@sluice/runtime';
import { getNamed, parseReference } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';

/** Runs `rollout pause`, `resume` or `restart` for an OrderBook or a SequenceCounter. Returns false for anything else. */
export async function changeStatefulRollout(session: Session, command: string, reference: string): Promise<boolean> {
  const resources: Resource<OrderBook | SequenceCounter>[] = [OrderBook, SequenceCounter];
  const resource = resources.find(({ kind }) => kind === parseReference(reference).kind);
  if (resource === undefined || !['pause', 'resume', 'restart'].includes(command)) return false;
  const object = await getNamed(session, resource, reference);
  const isRestart = command === 'restart';
  if (isRestart && object.spec.paused === true)
    throw new Error(`${reference} is paused. First run: kubectl sluice rollout resume ${reference}`);
  const annotations = { [RESTARTED_ANNOTATION]: new Date(session.clock.now()).toISOString() };
  const spec = isRestart ? { pod: { annotations } } : { paused: command === 'pause' || null };
  await session.client.mergePatch(resource, keyOf(object), { spec });
  session.print(`${object.metadata.name}: ${isRestart ? 'restarting pods' : `${command}d`}`);
  return true;
}
