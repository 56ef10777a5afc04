import { expect, test } from 'vitest';
import { directoryWith } from '../../../cli/testing/app-directory.ts';
import { bundle } from './bundle.ts';

const program = {
  'main.ts': `import { PRICE } from './layout.ts';
    export const priceOf = (words: Int32Array, slot: number) => words[slot + PRICE];`,
  'layout.ts': `/*! License of the layout */
    import { argv } from 'node:process';
    console.log(argv);
    export const PRICE = 1008;`,
};

test('imported constants are inlined, and names and license comments are preserved', async () => {
  const { code } = await bundle({ root: await directoryWith(program), entry: 'main.ts' });
  expect(code).toContain('words[slot + 1008]');
  expect(code).toContain('License of the layout');
});

test('the bundle and source map do not depend on the checkout path', async () => {
  const [one, other] = await Promise.all(
    [1, 2].map(async () => {
      const { code, map } = await bundle({ root: await directoryWith(program), entry: 'main.ts', hasMap: true });
      return { code, map: `${map}` };
    }),
  );
  expect(one?.map).toContain('layout.ts');
  expect(one).toEqual(other);
});

test('a missing package fails the build instead of failing at startup', async () => {
  const root = await directoryWith({ 'main.ts': "import 'not-installed';" });
  await expect(bundle({ root, entry: 'main.ts' })).rejects.toThrow('not-installed');
});
