import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { earlierRecovery, RECOVERY_FORMAT } from '../../workloads/order-book/backup/recover.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { RECOVERY_ID } from './writers/recovery-record.ts';

describe.for(fixturesOf('recovery-record'))('$name', ({ name }) => {
  const dataDirectory = async () => join(await temporaryDirectory(readFixture(name).files), 'data');

  test('identifies the restore that wrote the volume', async () => {
    const directory = await dataDirectory();
    expect(await earlierRecovery(directory, RECOVERY_ID)).toMatchObject({ uid: 'plain', sequence: 34 });
    await expect(earlierRecovery(directory, 'other')).rejects.toMatchObject({ code: 'SLUICE_BACKUP_VOLUME_IN_USE' });
  });

  test('is refused if it has a later format version', async () => {
    const directory = await dataDirectory();
    const path = `${directory}.recovery.json`;
    const record = JSON.parse(await readFile(path, 'utf8'));
    await writeFile(path, JSON.stringify({ ...record, formatVersion: RECOVERY_FORMAT + 1 }));
    await expect(earlierRecovery(directory, RECOVERY_ID)).rejects.toMatchObject({ code: 'SLUICE_LATER_VERSION' });
  });
});
