import { dirname, join } from 'node:path';

/**
 * The name of the text that marks a volume's data as coming from `spec.bootstrap`, from the restore until the order book
 * first accepts commands. Removing `spec.bootstrap` in between therefore does not skip the check for a later history.
 */
export const BOOTSTRAP_MARKER = 'bootstrapped';

/** Returns the marker's path on the volume of the data directory `directory`. The member keeps its texts with its keys. */
export function bootstrapMarkerFile(directory: string): string {
  return join(dirname(directory), 'keys', BOOTSTRAP_MARKER);
}
