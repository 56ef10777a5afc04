import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { build } from 'rolldown';
import type { Generator } from './generator.ts';

const PAGE = 'workloads/order-book/page';
const sources = resolve(import.meta.dirname, '../../..', PAGE, 'browser');

async function script(name: string): Promise<[string, string]> {
  const { output } = await build({
    cwd: sources,
    input: `./${name}.ts`,
    write: false,
    output: { format: 'esm', comments: false },
  });
  return [`${name}.js`, output[0].code];
}

const scripts = await Promise.all(['trading', 'reference'].map(script));

/** Collects the order book's web page in one JSON module, so that it is served alike from the sources and from a bundle. */
export const webPageGenerator: Generator = {
  name: 'web page',
  directories: [],
  files: () => {
    const names = readdirSync(sources).filter((name) => /\.(?:html|css)$/.test(name));
    const files = names.sort().map((name) => [name, readFileSync(join(sources, name), 'utf8')]);
    const content = `${JSON.stringify(Object.fromEntries([...files, ...scripts]), null, 2)}\n`;
    return [{ path: `${PAGE}/assets.json`, content }];
  },
};
