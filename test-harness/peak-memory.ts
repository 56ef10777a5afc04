import { readFileSync } from 'node:fs';

/**
 * Returns the peak resident memory of this process on Linux. `process.resourceUsage().maxRSS` cannot be used in a child
 * process, because it starts at the size that the parent had.
 */
export function peakMemoryMiB(): number {
  const kibibytes = /^VmHWM:\s+(\d+) kB/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1];
  return Math.round(Number(kibibytes) / 1_024);
}
