import { expect, it } from 'vitest';
import { PROBLEM_MEDIA_TYPE, problemMediaType } from './index.ts';

it('problemMediaType is an alias of PROBLEM_MEDIA_TYPE', () => {
  expect(problemMediaType).toBe(PROBLEM_MEDIA_TYPE);
});
