import type { Random } from '@sluice/runtime/clock';
import { encodeInput } from './corpus.ts';
import type { Coverage } from './coverage.ts';
import { mutate } from './mutate.ts';
import { Finding, type Target } from './target.ts';

/** Number of inputs between coverage reads. One read costs as much as a few dozen inputs. */
const BATCH = 256;

/** Searches for inputs that reach new code, and for inputs that violate an invariant. */
export class Fuzzer {
  executions = 0;
  readonly corpus: Uint8Array[] = [];
  private readonly target: Target;
  private readonly random: Random;
  private readonly coverage: Coverage | undefined;

  /** Without `coverage`, the fuzzer only mutates the inputs that it is given and never adds mutations to its corpus. */
  constructor(target: Target, random: Random, coverage?: Coverage) {
    this.target = target;
    this.random = random;
    this.coverage = coverage;
  }

  /** Runs inputs unchanged and keeps those that reach new code. Without coverage, it keeps all of them. */
  async learn(inputs: readonly Uint8Array[]): Promise<void> {
    for (const input of inputs) await this.execute(input);
    if (this.coverage === undefined) {
      this.corpus.push(...inputs);
      return;
    }
    const found = this.coverage.takeNew();
    if (found === undefined) return;
    if (inputs.length > 1) {
      // Bisect to find the inputs that reached the new code.
      const middle = inputs.length >> 1;
      await this.learn(inputs.slice(0, middle));
      await this.learn(inputs.slice(middle));
    } else {
      this.corpus.push(...inputs);
    }
    // Also record code that ran only because of this sequence of inputs, or only on first use.
    this.coverage.keep(found);
  }

  /** Runs one batch of mutated inputs. Throws a Finding that includes the failing input. */
  async step(): Promise<void> {
    const { corpus, random } = this;
    const { target } = this;
    const batch = Array.from({ length: BATCH }, () => {
      // Half of the time, mutate a recently added input, because those most often lead to more new coverage.
      const recent = random() < 0.5 ? Math.max(0, corpus.length - 16) : 0;
      const parent = corpus[recent + Math.floor(random() * (corpus.length - recent))] ?? new Uint8Array(1);
      // Change one field in 40% of the inputs. Some of those are then mutated further.
      const input = random() < 0.4 ? target.change(parent, random) : parent;
      if (input !== parent && random() < 0.8) return input;
      return mutate(input, random, { corpus, words: target.words });
    });
    if (this.coverage === undefined) for (const input of batch) await this.execute(input);
    else await this.learn(batch);
  }

  private async execute(input: Uint8Array): Promise<void> {
    this.executions++;
    try {
      await this.target.execute(input);
    } catch (error) {
      const what = error instanceof Finding ? error.message : error instanceof Error ? error.stack : String(error);
      throw new Finding(`${this.target.name}: ${what}\n  input ${encodeInput(input)}`, { cause: error });
    }
  }
}
