import { errorTypeOf, type Tracing } from '@sluice/kit';
import type { CommandTrace } from '../log/sequencer.ts';

/** Records each stage of a command as a span of the running request. Returns undefined unless that is sampled. */
export function traceCommand({ current: request }: Tracing): CommandTrace | undefined {
  if (request === undefined) return undefined;
  let span = request.child('queue');
  return {
    enter: (stage, commands) => {
      span.end();
      span = request.child(stage);
      span.set({ 'sluice.group.commands': commands });
    },
    end: (error) => span.end(error === undefined ? undefined : errorTypeOf(error)),
  };
}
