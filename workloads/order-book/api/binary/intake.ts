import { CodedError } from '@sluice/kit';
import { type Logger, observeMany } from '@sluice/runtime/telemetry';
import type { Admission } from '../../admission/admission.ts';
import type { Releases } from '../../admission/work-limits.ts';
import { createPlacement, fillFromRecord } from '../../exchange/placement.ts';
import { NO_ORDER, RESULT_BYTES, RecordKind } from '../../exchange/record.ts';
import { mayRest } from '../../exchange/terms.ts';
import { REJECTIONS, type RejectionName, rejections } from '../../rejections.ts';
import { codeNumber, errorOf, numberOfCode } from './codes.ts';
import { BROKEN, checkFrame, FRAME_BYTES, ID, KIND, QUANTITY, REQUEST, RESERVED } from './command-frame.ts';
import type { Intake } from './connection.ts';
import { REPEATED, RESULT, writeRejection } from './response-frame.ts';
import type { CommandBatch, ResponseQueue } from './response-queue.ts';

export interface IntakeOptions {
  readonly log: Logger;
  readonly admission: Admission;
  /**
   * Called when a batch of `frames` commands has its results. `journaled` of them were applied just before the call, and
   * the others were rejected without a sequence number or have an unknown outcome.
   */
  readonly onBatch?: ((frames: number, journaled: number) => void) | undefined;
}

const RATE_LIMITED = codeNumber('rateLimited');
const INTERNAL = codeNumber('internal');
/** Binary protocol error codes, indexed by the rejection number in a record's result. */
const CODE_OF_REJECTION = Uint16Array.from(REJECTIONS, (name) => (name && rejections[name].binary) ?? INTERNAL);
CODE_OF_REJECTION[0] = 0;
/** Values of the `kind` metric label, indexed by record kind. */
const KINDS = ['', 'place', 'cancel', 'replace', 'cancel', 'replace'] as const;
const RESULTS = ['accepted', 'repeated', 'rejected'] as const;

/**
 * The value of the first byte of a slot in the response queue while the order book is processing that slot's command.
 */
const WAITING = 0;

/**
 * Submits the frames of `account` to the sequencer, one batch per socket read. `number` identifies the account in
 * command records.
 */
export class FrameIntake implements Intake {
  private readonly options: IntakeOptions;
  private readonly account: string;
  private readonly number: number;
  /** The rejection code of each frame in the current read, or 0 if the frame is admitted. */
  private codes = new Uint16Array(0);
  private readonly order = createPlacement();

  constructor(options: IntakeOptions, account: string, number: number) {
    this.options = options;
    this.account = account;
    this.number = number;
  }

  take(bytes: Buffer, count: number, responses: ResponseQueue, onCompleted: () => void): number {
    if (this.codes.length < count) this.codes = new Uint16Array(count);
    const frames = new DataView(bytes.buffer, bytes.byteOffset, count * FRAME_BYTES);
    const { clock, sequencer, rejection, metrics } = this.options.admission.options;
    const suspension = rejection();
    const releases: Releases = [];
    const whole = this.check(frames, suspension === undefined ? 0 : numberOfCode(suspension.code), releases);
    if (whole === 0) return 0;
    const passed = this.limitRate(whole);
    const taken = responses.take(whole);
    this.begin(frames, responses, taken);
    const done = (journaled = 0): void => {
      this.options.onBatch?.(whole, journaled);
      for (const release of releases) release();
      taken.isCompleted = true;
      onCompleted();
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
        this.writeResults(responses, taken, results);
        done(passed);
      },
      rejected: (error) => {
        this.reject(responses, taken, error);
        done();
      },
    });
    return whole;
  }

  /**
   * Validates each frame and stores its code in `codes`. A nonzero `suspension` is the code for every valid frame that could
   * trade. Returns the number of frames before the first malformed one.
   */
  private check(frames: DataView, suspension: number, releases: Releases): number {
    const { codes, order } = this;
    const { admission } = this.options;
    const { work } = admission;
    let ahead = 0;
    let index = 0;
    order.account = admission.options.exchange.orders.accounts.ofNumber(this.number);
    for (let at = 0; at < frames.byteLength; at += FRAME_BYTES, index++) {
      let code = checkFrame(frames, at);
      if (code === BROKEN) return index;
      const kind = frames.getUint8(at + KIND);
      if (code === 0 && kind === RecordKind.place) {
        fillFromRecord(order, frames, at);
        const rejection = admission.rejectionOf(order, ahead) ?? work.reserveOrder(this.account, order, releases);
        if (rejection !== undefined) code = rejections[rejection].binary ?? INTERNAL;
        else if (mayRest(order.terms, order.stopPrice)) ahead++;
      } else if (code === 0 && work.hasIcebergs) {
        const rejection = this.reserveAmendment(frames, at, releases);
        if (rejection !== undefined) code = rejections[rejection].binary ?? INTERNAL;
      }
      if (code === 0 && kind !== RecordKind.cancel && kind !== RecordKind.cancelByClientId) code = suspension;
      codes[index] = code;
    }
    return index;
  }

  /**
   * Reserves the matching work of an amendment. A frame without a quantity, which includes every cancel, needs none.
   */
  private reserveAmendment(frames: DataView, at: number, releases: Releases): RejectionName | undefined {
    const quantity = frames.getUint32(at + QUANTITY, true);
    if (quantity === 0) return undefined;
    const low = frames.getInt32(at + ID, true);
    const high = frames.getInt32(at + ID + 4, true);
    const isByOrderId = frames.getUint8(at + KIND) === RecordKind.replace;
    const target = isByOrderId ? high * 2 ** 32 + (low >>> 0) : { low, high, text: '' };
    return this.options.admission.work.reserveAmendment(this.account, target, quantity, releases);
  }

  /**
   * Marks the frames that exceed the account's rate limit. Returns how many of the first `count` frames are admitted.
   */
  private limitRate(count: number): number {
    const { codes } = this;
    let requested = 0;
    for (let index = 0; index < count; index++) if (codes[index] === 0) requested++;
    const granted = this.options.admission.limitRate(this.account, requested);
    let left = granted;
    for (let index = 0; index < count && granted < requested; index++) {
      if (codes[index] === 0 && left-- <= 0) codes[index] = RATE_LIMITED;
    }
    return granted;
  }

  /**
   * Writes the results of rejected frames. For admitted frames, stores the kind and request number in the result slot.
   */
  private begin(frames: DataView, responses: ResponseQueue, { from, to }: CommandBatch): void {
    const { view } = responses;
    const perSecond = this.options.admission.options.rateLimit.perSecondOf(this.account);
    let limited = 0;
    for (let index = from, frameAt = 0; index < to; index++, frameAt += FRAME_BYTES) {
      const at = responses.offsetOf(index);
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

  /**
   * Copies the admitted frames among the first `count` to `room` as command records, adding the account and the time.
   */
  private writeRecords(room: Uint8Array, bytes: Buffer, count: number, timeMs: number): void {
    const { codes, number } = this;
    const target = Buffer.from(room.buffer, room.byteOffset, room.length);
    let length = 0;
    // Copy each run of consecutive admitted frames in one call. Usually the whole read is one run.
    for (let index = 0, first = 0; index <= count; index++) {
      if (index < count && codes[index] === 0) continue;
      const run = bytes.subarray(first * FRAME_BYTES, index * FRAME_BYTES);
      // Use `fill`: `room` is shared memory, where `set` and `copy` work byte by byte and take 25 times as long.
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

  /**
   * Writes the order book's results to the response queue and counts them. The metric is incremented once per kind and
   * result, because a label lookup costs as much as a command.
   */
  private writeResults(responses: ResponseQueue, { from, to }: CommandBatch, resultBytes: Uint8Array): void {
    const { view } = responses;
    const { metrics } = this.options.admission.options;
    const results = new DataView(resultBytes.buffer, resultBytes.byteOffset, resultBytes.length);
    const counts = new Uint32Array(KINDS.length * RESULTS.length);
    for (let index = from, resultAt = 0; index < to; index++) {
      const at = responses.offsetOf(index);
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

  /** Rejects all admitted frames of the batch with the same error. */
  private reject(responses: ResponseQueue, { from, to }: CommandBatch, error: unknown): void {
    const isCoded = error instanceof CodedError;
    if (!isCoded) this.options.log.error({ err: error }, 'a batch of command frames failed');
    const code = isCoded ? numberOfCode(error.code) : INTERNAL;
    const waitMs = isCoded ? (error.retryAfterSeconds ?? 0) * 1_000 : 0;
    const { view } = responses;
    for (let index = from; index < to; index++) {
      const at = responses.offsetOf(index);
      if (view.getUint8(at) === WAITING) writeRejection(view, at, view.getUint32(at + 4, true), code, waitMs);
    }
  }
}

/** Converts a record's result to the result frame at offset `at`, which already contains the request number. */
function writeResult(view: DataView, at: number, code: number, results: DataView, from: number): void {
  const status = results.getUint8(from);
  view.setUint8(at, RESULT);
  view.setUint8(at + 1, status === NO_ORDER ? 0 : status + 1);
  view.setUint16(at + 2, code, true);
  // Order ID, price, quantity, filled quantity and last price have the same offsets in both layouts.
  for (let word = 8; word < RESULT_BYTES; word += 4) view.setUint32(at + word, results.getUint32(from + word));
  view.setUint32(at + 32, results.getUint32(from + 4, true), true);
  view.setUint8(at + 36, results.getUint8(from + 2));
  view.setUint8(at + REPEATED, results.getUint8(from + 3));
  view.setUint16(at + 38, 0);
}
