import { expect, test } from 'vitest';
import { commandGroups } from '../command-groups.ts';
import { createPlugin } from '../plugin/plugin.ts';
import { runPlugin } from '../testing/run-plugin.ts';
import { positionIn } from './position.ts';

test.for([
  ['st', 'status :4'],
  ['_', ':4'],
  ['-n status rollout re', 'resume retry restart :4'],
  ['fleet -A --unh', '--unhealthy :4'],
  ['rollout undo shop --k', '--kubeconfig :4'],
  ['status --help', '--help :4'],
  ['fleet -o ', 'json yaml :4'],
  ['fleet --output=y', 'yaml :4'],
  ['convert -f ', ':0'],
  ['unknown ', ':4'],
] as const)('"%s" completes to %s', async ([line, expected]) => {
  const { stdout } = await runPlugin(commandGroups, ['__complete', '--', ...line.split(' ')]);
  expect(stdout.replace(/\t.*/g, '').trim().split('\n')).toEqual(expected.split(' '));
});

test('a lookup uses the cluster flags and the arguments that were typed', () => {
  const words = '--context=prod book reclone -nshop spot --timeout 1m sp'.split(' ');
  expect(positionIn(createPlugin(commandGroups).program, words)).toMatchObject({
    placeholder: 'pod',
    prefix: 'sp',
    operands: ['spot'],
    flags: { context: 'prod', namespace: 'shop' },
  });
});
