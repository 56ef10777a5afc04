import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { HANDOVER_FORMAT, readHandover } from '../../workloads/order-book/publishing/handover-record.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { HANDOVER } from './writers/handover-record.ts';

test.for(fixturesOf('handover-record'))(
  '$name has both positions, and a later version is refused',
  async ({ name }) => {
    const directory = join(await temporaryDirectory(readFixture(name).files), 'data');
    expect(await readHandover(directory)).toEqual(HANDOVER);
    await writeFile(`${directory}.handover.json`, JSON.stringify({ ...HANDOVER, formatVersion: HANDOVER_FORMAT + 1 }));
    await expect(readHandover(directory)).rejects.toMatchObject({ code: 'SLUICE_LATER_VERSION' });
  },
);
