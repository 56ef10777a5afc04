import { expect, test } from 'vitest';
import { rejectFlagsTakenByNpm } from './npm-flags.ts';

test('a flag before -- is not silently ignored', () => {
  const check = (env: NodeJS.ProcessEnv) => () => rejectFlagsTakenByNpm('npm start', ['data', 'sample-traffic'], env);
  // npm sets this for --no-sample-traffic.
  expect(check({ npm_config_sample_traffic: '' })).toThrow('`npm start -- --help`');
  expect(check({ npm_config_loglevel: 'error' })).not.toThrow();
});
