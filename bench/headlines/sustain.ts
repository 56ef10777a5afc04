import type { Figures } from '../load/recorder.ts';

/** What a load generator observed. Times are in milliseconds, and count from the scheduled time of a request. */
export interface Trial {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  /** The fraction of the responses that are rejections by the service's rules, such as canceling a filled order. */
  readonly rejectedShare: number;
  /** The number of other unsuccessful responses. */
  readonly failed: number;
}

/** Sends `rate` requests per second in an open loop, or uses a closed loop if `rate` is 0. */
export type RunTrial = (rate: number, seconds: number) => Promise<Trial>;

/** The figures of the highest rate that held, or of the lowest that was tried. */
export interface Sustained extends Trial {
  /** 0 if no rate held. */
  readonly rate: number;
  /** The throughput of a short closed loop. */
  readonly peak: number;
}

const MAX_P99_MS = 50;
const TRIALS = 4;
/** The search starts above this fraction of the peak. */
const LOWEST_SHARE = 0.05;
const PEAK_SECONDS = 5;

function holds({ perSecond, p99, failed }: Trial, rate: number): boolean {
  return failed === 0 && p99 < MAX_P99_MS && perSecond >= 0.99 * rate;
}

/**
 * Finds the highest rate that holds for `seconds`, by bisection on a logarithmic scale. Every trial has the full length,
 * because a single pause of the machine decides the p99 of a short one. `report` receives a line for each trial.
 */
export async function sustain(run: RunTrial, seconds: number, report: (line: string) => void): Promise<Sustained> {
  const reported: RunTrial = async (rate, duration) => {
    const trial = await run(rate, duration);
    const load = rate === 0 ? 'closed loop' : `${rate}/s`;
    const latency = `p50 ${trial.p50.toFixed(1)} ms, p99 ${trial.p99.toFixed(1)} ms`;
    report(`${load} for ${duration} s: ${Math.round(trial.perSecond)}/s, ${latency}, ${trial.failed} failed`);
    return trial;
  };
  const closedLoop = await reported(0, Math.min(PEAK_SECONDS, seconds));
  const peak = closedLoop.perSecond;
  let best: Sustained = { ...closedLoop, rate: 0, peak };
  let [low, high] = [LOWEST_SHARE * peak, peak];
  for (let trials = 0; trials < TRIALS && peak > 0; trials++) {
    const rate = Number(Math.sqrt(low * high).toPrecision(2));
    let trial = await reported(rate, seconds);
    // One pause of the machine must not exclude all higher rates.
    if (!holds(trial, rate)) trial = await reported(rate, seconds);
    if (holds(trial, rate)) {
      low = rate;
      best = { ...trial, rate, peak };
    } else {
      high = rate;
      if (best.rate === 0) best = { ...trial, rate: 0, peak };
    }
  }
  return best;
}

export function trialOf({ perSecond, p50, p99, done, rejected, failed }: Figures): Trial {
  return { perSecond, p50, p99, rejectedShare: rejected / (done + rejected + failed), failed };
}
