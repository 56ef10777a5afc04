import { expect, test } from 'vitest';
import { folders } from '../../../test-harness/imports/folders.ts';
import { drawFolders } from './folder-diagram.ts';

const paths = Object.keys(folders);

test('the import rules determine the order of the cards', () => {
  const lowestTwo = (svg: string) => svg.match(/(?<=>)(?:exchange|matching)(?=<)/g);
  expect(lowestTwo(drawFolders(paths))).toEqual(['exchange', 'matching']);
  expect(lowestTwo(drawFolders(paths.toReversed()))).toEqual(['matching', 'exchange']);
});

test('a new folder needs a card, and a removed one must lose it', () => {
  expect(() => drawFolders([...paths, 'workloads/wallet'])).toThrow('Add a card for workloads/wallet');
  expect(() => drawFolders(paths.filter((path) => path !== 'cli'))).toThrow('Remove the card for cli');
});
