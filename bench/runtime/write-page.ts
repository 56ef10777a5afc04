/** Writes the latest results between the markers of docs/performance/runtime.md and keeps the rest of the page. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { places } from './layout.ts';
import { microTable, replaceSection, runtimeTables } from './page.ts';
import { readMicro, readResults } from './results.ts';

const page = join(places.root, 'docs/performance/runtime.md');
const text = await readFile(page, 'utf8');
const withRuntimes = replaceSection(text, 'runtimes', runtimeTables(await readResults()));
await writeFile(page, replaceSection(withRuntimes, 'micro', microTable(await readMicro())));
