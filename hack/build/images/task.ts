import { systemClock } from '@sluice/runtime/clock';
import { createScreen, during } from '../../../cli/screen/screen.ts';

/** Runs one named part of a build and shows its progress. */
export type RunTask = <T>(name: string, work: () => Promise<T>) => Promise<T>;

/** Shows progress on standard error, which leaves standard output for the results. */
export function taskRunner(): RunTask {
  const screen = createScreen(systemClock, process.stderr);
  return (name, work) => during(screen, name, work);
}
