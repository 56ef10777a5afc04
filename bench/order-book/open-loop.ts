/** Sends `count` commands. `dueMs`: when each of them was due, as `performance.now()` counts. */
export type Send = (count: number, dueMs: (index: number) => number) => void;

/** Commands are due at even times, `rate` a second. Sends those that are, once a millisecond, until what it returns is called. */
export function sendWhenDue(rate: number, send: Send): () => void {
  const start = performance.now();
  const everyMs = 1_000 / rate;
  let sent = 0;
  const timer = setInterval(() => {
    const owed = Math.floor((performance.now() - start) / everyMs) - sent;
    if (owed <= 0) return;
    const from = sent;
    sent += owed;
    send(owed, (index) => start + (from + index + 1) * everyMs);
  }, 1);
  return () => clearInterval(timer);
}
