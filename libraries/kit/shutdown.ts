import type { Logger } from '@sluice/runtime/telemetry';
import type { Health } from './health.ts';

export interface ShutdownStep {
  readonly name: string;
  readonly run: () => void | Promise<void>;
}

export interface ShutdownOptions {
  readonly log: Logger;
  readonly health: Health;
  /**
   * Steps to run in order, such as stop accepting, drain, hand over and close. A failed step does not skip later ones.
   */
  readonly steps: readonly ShutdownStep[];
  /** Timeout in ms for the whole shutdown. Default 25 s, within the default Kubernetes grace period of 30 s. */
  readonly deadlineMs?: number;
}

export interface Shutdown {
  /** Starts the shutdown and resolves to the exit code. Later calls return the same promise. */
  stop(reason: string): Promise<number>;
}

/** Creates the graceful shutdown sequence. `installShutdown` connects it to signals; tests call `stop`. */
export function createShutdown(options: ShutdownOptions): Shutdown {
  const { log, health, steps, deadlineMs = 25_000 } = options;
  let stopping: Promise<number> | undefined;

  async function run(reason: string): Promise<number> {
    log.info({ reason }, 'stopping');
    health.drain();
    let code = 0;
    for (const { name, run: step } of steps) {
      try {
        await step();
      } catch (error) {
        code = 1;
        log.error({ err: error, step: name }, 'shutdown step failed');
      }
    }
    log.info({ code }, 'stopped');
    return code;
  }

  function late(): Promise<number> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        log.error({ deadlineMs }, 'graceful shutdown timed out');
        resolve(1);
      }, deadlineMs);
      timer.unref();
    });
  }

  return {
    stop: (reason) => {
      stopping ??= Promise.race([run(reason), late()]);
      return stopping;
    },
  };
}

/** Shuts down on SIGTERM or SIGINT and exits with the resulting code. A second signal exits immediately. */
export function installShutdown(options: ShutdownOptions): Shutdown {
  const shutdown = createShutdown(options);
  let signals = 0;
  const onSignal = (signal: string): void => {
    signals += 1;
    if (signals > 1) process.exit(1);
    void shutdown.stop(signal).then((code) => process.exit(code));
  };
  process.on('SIGTERM', onSignal);
  process.on('SIGINT', onSignal);
  return shutdown;
}
