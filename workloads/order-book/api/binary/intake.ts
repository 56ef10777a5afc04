import { CodedError } from '@sluice/kit';
import { type Logger, observeMany } from '@sluice/runtime/telemetry';
import type { Admission } from '../../admission/admission.ts';
import { createPlacement, fillFromRecord } from '../../exchange/placement.ts';
import { NO_ORDER, RESULT_BYTES, RecordKind } from '../../exchange/record.ts';
import { mayRest } from '../../exchange/terms.ts';
import { REJECTIONS, rejections } from '../../rejections.ts';
import { REPEATED, RESULT, writeRejection } from './answer-frame.ts';
import type { AnswerQueue, Taken } from './answer-queue.ts';
import { codeNumber, errorOf, numberOfCode } from './codes.ts';
import { BROKEN, checkFrame, FRAME_BYTES, KIND, REQUEST, RESERVED } from './command-frame.ts';
import type { Intake } from './connection.ts';

export interface IntakeOptions {
  readonly log: Logger;
  readonly admission: Admission;
}

const RATE_LIMITED = codeNumber('rateLimited');
const INTERNAL = codeNumber('internal');
/** By the number of a rejection. */
const CODE_OF_REJECTION = Uint16Array.from(REJECTIONS, (name) => (name && rejections[name].binary) ?? INTERNAL);
CODE_OF_REJECTION[0] = 0;
/** By record kind. */
const KINDS = ['', 'place', 'cancel', 'replace', 'cancel', 'replace'] as const;
const RESULTS = ['accepted', 'repeated', 'rejected'] as const;

/** First byte of the place of a result while its command is at the book. */
const WAITING = 0;

/** Takes frames of `account` to the sequencer, a read at a time. `number` is what command records call the account. */
export function createIntake(options: IntakeOptions, account: string, number: number): Intake {
  return new FrameIntake(options, account, number);
}

class FrameIntake implements Intake {
  private readonly options: IntakeOptions;
  private readonly account: string;
  private readonly number: number;
  /** Why each frame of the read at work is rejected; 0: it goes to the book. */
  private codes = new Uint16Array(0);
  private readonly order = createPlacement();

  constructor(options: IntakeOptions, account: string, number: number) {
    this.options = options;
    this.account = account;
    this.number = number;
  }

  take(bytes: Buffer, count: number, answers: AnswerQueue, onAnswered: () => void): number {
    if (this.codes.length < count) this.codes = new Uint16Array(count);
    const frames = new DataView(bytes.buffer, bytes.byteOffset, count * FRAME_BYTES);
    const { clock, sequencer, rejection, metrics } = this.options.admission.options;
    const held = rejection();
    const whole = this.check(frames, held === undefined ? 0 : numberOfCode(held.code));
    if (whole === 0) return 0;
    const passed = this.limitRate(whole);
    const taken = answers.take(whole);
    this.begin(frames, answers, taken);
    const done = (): void => {
      answers.answered(taken);
      onAnswered();
    };
    if (passed === 0) {
      done();
      return whole;
    }
    const timeMs = clock.now();
    const started = clock.monotonic();
    sequencer.submitBatch(passed, {
      timeMs,
      write: (room) => this.writeRecords(room, bytes, whole, timeMs),
      applied: (results) => {
        observeMany(metrics.acknowledgeSeconds, (clock.monotonic() - started) / 1_000, passed);
        this.answer(answers, taken, results);
        done();
      },
      rejected: (error) => {
        this.reject(answers, taken, error);
        done();
      },
    });
    return whole;
  }

  /** Finds the code of each frame; `held` for one that could trade, unless it is 0. Returns how many there are before a broken one. */
  private check(frames: DataView, held: number): number {
    const { codes, order } = this;
    const { admission } = this.options;
    let ahead = 0;
    let index = 0;
    order.account = admission.options.exchange.orders.accounts.ofNumber(this.number);
    for (let at = 0; at < frames.byteLength; at += FRAME_BYTES, index++) {
      let code = checkFrame(frames, at);
      if (code === BROKEN) return index;
      const kind = frames.getUint8(at + KIND);
      if (code === 0 && kind === RecordKind.place) {
        fillFromRecord(order, frames, at);
        const rejection = admission.rejectionOf(order, ahead);
        if (rejection !== undefined) code = rejections[rejection].binary ?? INTERNAL;
        else if (mayRest(order.terms, order.stopPrice)) ahead++;
      }
      if (code === 0 && kind !== RecordKind.cancel && kind !== RecordKind.cancelByClientId) code = held;
      codes[index] = code;
    }
    return index;
  }

  /** Marks what the account may not send now. Returns how many of the first `count` frames go to the book. */
  private limitRate(count: number): number {
    const { codes } = this;
    let asked = 0;
    for (let index = 0; index < count; index++) if (codes[index] === 0) asked++;
    const granted = this.options.admission.limitRate(this.account, asked);
    let left = granted;
    for (let index = 0; index < count && granted < asked; index++) {
      if (codes[index] === 0 && left-- <= 0) codes[index] = RATE_LIMITED;
    }
    return granted;
  }

  /** Writes the results of the frames that do not go to the book, and into the places of the others what they are of. */
  private begin(frames: DataView, answers: AnswerQueue, { from, to }: Taken): void {
    const { view } = answers;
    const perSecond = this.options.admission.options.rateLimit.perSecondOf(this.account);
    let limited = 0;
    for (let index = from, frameAt = 0; index < to; index++, frameAt += FRAME_BYTES) {
      const at = answers.placeOf(index);
      const request = frames.getUint32(frameAt + REQUEST, true);
      const code = this.codes[index - from] ?? INTERNAL;
      if (code === 0) {
        view.setUint8(at, WAITING);
        view.setUint8(at + 1, frames.getUint8(frameAt + KIND));
        view.setUint32(at + 4, request, true);
        continue;
      }
      const isLimited = code === RATE_LIMITED;
      const waitMs = isLimited ? (++limited * 1_000) / perSecond : (errorOf(code)?.retryAfterSeconds ?? 0) * 1_000;
      writeRejection(view, at, request, code, Math.ceil(waitMs));
    }
  }

  /** Writes those of the first `count` frames that go to the book as command records: with account and time in them. */
  private writeRecords(room: Uint8Array, bytes: Buffer, count: number, timeMs: number): void {
    const { codes, number } = this;
    const target = Buffer.from(room.buffer, room.byteOffset, room.length);
    let length = 0;
    // Frames that stay side by side are copied by one call: mostly that is the whole read.
    for (let index = 0, first = 0; index <= count; index++) {
      if (index < count && codes[index] === 0) continue;
      const run = bytes.subarray(first * FRAME_BYTES, index * FRAME_BYTES);
      // The room is shared with a thread, and there `set` and `copy` go byte by byte: 25 times as long.
      if (run.length > 0) target.fill(run, length, length + run.length);
      length += run.length;
      first = index + 1;
    }
    const records = new DataView(room.buffer, room.byteOffset, length);
    for (let at = 0; at < length; at += FRAME_BYTES) {
      records.setUint32(at + REQUEST, number, true);
      records.setFloat64(at + RESERVED, timeMs, true);
    }
  }

  /** Writes what the book said, and counts it: once per kind and result, as a label look-up costs as much as a command. */
  private answer(answers: AnswerQueue, { from, to }: Taken, said: Uint8Array): void {
    const { view } = answers;
    const { metrics } = this.options.admission.options;
    const results = new DataView(said.buffer, said.byteOffset, said.length);
    const counts = new Uint32Array(KINDS.length * RESULTS.length);
    for (let index = from, resultAt = 0; index < to; index++) {
      const at = answers.placeOf(index);
      if (view.getUint8(at) !== WAITING) continue;
      const kind = view.getUint8(at + 1);
      const code = CODE_OF_REJECTION[results.getUint8(resultAt + 1)] ?? INTERNAL;
      const pair = kind * RESULTS.length + (code === 0 ? results.getUint8(resultAt + 3) : 2);
      counts[pair] = (counts[pair] ?? 0) + 1;
      writeResult(view, at, code, results, resultAt);
      resultAt += RESULT_BYTES;
    }
    for (let pair = 0; pair < counts.length; pair++) {
      const count = counts[pair] ?? 0;
      const kind = KINDS[Math.floor(pair / RESULTS.length)];
      const result = RESULTS[pair % RESULTS.length];
      if (count > 0 && kind !== undefined && result !== undefined) metrics.commands.inc({ kind, result }, count);
    }
  }

  /** Writes one rejection for all frames that should have gone to the book. */
  private reject(answers: AnswerQueue, { from, to }: Taken, error: unknown): void {
    const isCoded = error instanceof CodedError;
    if (!isCoded) this.options.log.error({ err: error }, 'a batch of command frames failed');
    const code = isCoded ? numberOfCode(error.code) : INTERNAL;
    const waitMs = isCoded ? (error.retryAfterSeconds ?? 0) * 1_000 : 0;
    const { view } = answers;
    for (let index = from; index < to; index++) {
      const at = answers.placeOf(index);
      if (view.getUint8(at) === WAITING) writeRejection(view, at, view.getUint32(at + 4, true), code, waitMs);
    }
  }
}

/** Turns the result of a record into the result frame at `at`, where the request number stands already. */
function writeResult(view: DataView, at: number, code: number, results: DataView, from: number): void {
  const status = results.getUint8(from);
  view.setUint8(at, RESULT);
  view.setUint8(at + 1, status === NO_ORDER ? 0 : status + 1);
  view.setUint16(at + 2, code, true);
  // Order id, price, quantity, filled and last price lie at the same offsets in both.
  for (let word = 8; word < RESULT_BYTES; word += 4) view.setUint32(at + word, results.getUint32(from + word));
  view.setUint32(at + 32, results.getUint32(from + 4, true), true);
  view.setUint8(at + 36, results.getUint8(from + 2));
  view.setUint8(at + REPEATED, results.getUint8(from + 3));
  view.setUint16(at + 38, 0);
}
