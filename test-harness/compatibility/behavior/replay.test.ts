import { describe, expect, test } from 'vitest';
import { workingTree } from '../../stored-formats/source-tree.ts';
import { corrected, type Difference, nowAccepted } from './differences.ts';
import { isAccepted, type RecordedRequest, readRecording, recordedReleases } from './recording.ts';
import { loadFileReplay } from './replay-file.ts';
import { replaySession } from './replay-session.ts';

const recordings = recordedReleases().map((release) => ({ release, ...readRecording(release) }));

const isListed = (list: readonly Difference[], text: string): boolean => list.some(({ input }) => text.includes(input));

function textOf({ line, headers = {}, body = '' }: RecordedRequest): string {
  return [line, ...Object.entries(headers).map((header) => header.join(': ')), body].join('\n');
}

describe.each(recordings)('release $release', ({ files, sessions }) => {
  test('the files that it accepted are read alike, and those that it refused are refused', async () => {
    const replayFile = await loadFileReplay(workingTree);
    for (const { result, ...file } of files) {
      if (isListed(result === undefined ? nowAccepted : corrected, file.text)) continue;
      const message = `${file.reader} file:\n${file.text}\n`;
      if (result === undefined) expect.soft(replayFile(file), message).toBeUndefined();
      else expect.soft(replayFile(file), message).toMatchObject(result);
    }
  });

  test('the requests that it served are served, and those that it refused are refused', async () => {
    const changes: string[] = [];
    for (const session of sessions) {
      const statuses = await replaySession(workingTree, session);
      for (const [index, request] of session.requests.entries()) {
        const status = statuses[index] ?? 0;
        const hasResponse = status > 0 && status < 500;
        const isDeliberate = hasResponse && isListed(isAccepted(request) ? corrected : nowAccepted, textOf(request));
        const isStillRefused = hasResponse && !isAccepted(request) && !isAccepted({ status });
        if (status === request.status || isStillRefused || isDeliberate) continue;
        changes.push(`${status} instead of ${request.status}: ${textOf(request)}`);
      }
    }
    expect(changes, 'Restore the behavior, or list a deliberate change in differences.ts').toEqual([]);
  });
});

test('every listed difference occurs in a recording', () => {
  const inputs = recordings.flatMap(({ files, sessions }) => [
    ...files.map(({ text }) => text),
    ...sessions.flatMap(({ requests }) => requests.map(textOf)),
  ]);
  expect([...corrected, ...nowAccepted].filter(({ input }) => !inputs.some((text) => text.includes(input)))).toEqual(
    [],
  );
});
