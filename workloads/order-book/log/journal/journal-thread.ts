import { parentPort, workerData } from 'node:worker_threads';
import { blockingDisk } from './blocking-disk.ts';
import { lockPath } from './directory-lock.ts';
import { disk } from './disk.ts';
import { failureOf } from './failure.ts';
import { FileCheck } from './file-check.ts';
import { FileJournal } from './file-journal.ts';
import type { Reply, Request, ThreadOptions } from './threaded-journal.ts';

/**
 * The worker thread of a ThreadedJournal, which handles requests sequentially with blocking calls. It checksums, writes
 * and syncs a frame without involving the main thread's event loop, which meanwhile applies the previous frame.
 * Background work runs in the Node.js thread pool.
 */
const { directory, segmentBytes, tail } = workerData as ThreadOptions;
const opened = FileJournal.open({ disk: blockingDisk, background: disk, directory, segmentBytes }, tail).then(
  (journal) => ({ journal, files: new FileCheck(lockPath(directory), journal.end) }),
);
// Opening can fail before the `open` request arrives. That request reports the error, so avoid an unhandled rejection.
opened.catch(() => undefined);
let last: Promise<void> = Promise.resolve();

async function perform(request: Request): Promise<void> {
  const { journal, files } = await opened;
  if (request.kind === 'append') {
    await journal.append(request.frame);
    files.follow(journal.end);
  } else if (request.kind === 'verify') files.verify(journal.end);
  else if (request.kind === 'discard') await journal.discardThrough(request.through);
  else if (request.kind === 'close') await journal.close();
}

async function respond(request: Request): Promise<void> {
  const { id } = request;
  let reply: Reply = { id };
  try {
    await perform(request);
  } catch (error) {
    reply = { id, failure: failureOf(error) };
  }
  parentPort?.postMessage(reply);
}

parentPort?.on('message', (request: Request) => {
  // Deleting old segments does not affect appends, so it runs concurrently with them.
  if (request.kind === 'discard') void respond(request);
  else last = last.then(() => respond(request));
});
