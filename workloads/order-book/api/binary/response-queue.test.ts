import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { RESPONSE_BYTES } from './response-frame.ts';
import { type CommandBatch, ResponseQueue } from './response-queue.ts';

const WINDOW = 5;

it('sends each result once and in command order regardless of completion order, and never exceeds its window', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(4), fc.nat(WINDOW)), { maxLength: 60 }), (steps) => {
      const queue = new ResponseQueue(WINDOW);
      const waiting: CommandBatch[] = [];
      const seen: number[] = [];
      let isOut = 0;
      const send = (): void => {
        const { pieces, count } = queue.takeCompleted();
        const bytes = Buffer.concat(pieces);
        expect(bytes.length).toBe(count * RESPONSE_BYTES);
        for (let at = 0; at < bytes.length; at += RESPONSE_BYTES) seen.push(bytes.readUInt32LE(at + 4));
        isOut += count;
      };
      const response = (which: number): void => {
        const [taken] = waiting.splice(which % waiting.length, 1);
        if (taken === undefined) return;
        for (let index = taken.from; index < taken.to; index++) {
          queue.view.setUint32(queue.offsetOf(index) + 4, index, true);
        }
        taken.isCompleted = true;
      };
      let commands = 0;
      for (const [action, number] of steps) {
        const room = WINDOW - queue.inFlight;
        if (action < 2 && number > 0 && number <= room) {
          waiting.push(queue.take(number));
          commands += number;
        } else if (action === 2) response(number);
        else if (action === 3) send();
        else {
          queue.release(isOut);
          isOut = 0;
        }
        expect(queue.inFlight).toBeLessThanOrEqual(WINDOW);
        expect(queue.isSent).toBe(seen.length === commands);
      }
      while (waiting.length > 0) response(0);
      send();
      expect(seen).toEqual(Array.from({ length: commands }, (_, index) => index));
      expect(queue.isSent).toBe(true);
    }),
  );
});
