import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { replaceSection } from '../runtime/page.ts';
import { pageOf, sectionNames } from './page.ts';

const headings = (page: string): string[] => page.match(/^#+ .*/gm) ?? [];

it.each(sectionNames)('the section %s can be replaced without losing a heading of its page', (name) => {
  const page = readFileSync(pageOf(name), 'utf8');
  const replaced = replaceSection(page, name, 'new results');
  expect(replaced).toContain(`<!-- ${name} -->\nnew results\n<!-- /${name} -->`);
  expect(headings(replaced)).toEqual(headings(page));
});
