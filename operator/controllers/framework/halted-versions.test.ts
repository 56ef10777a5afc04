import type { FleetUpgrade } from '@sluice/api';
import { expect, test } from 'vitest';
import { haltedVersions } from './halted-versions.ts';

const day = (number: number) => `2026-12-0${number}T00:00:00Z`;
const upgrade = (version: string, status: object) => ({ spec: { version }, status }) as FleetUpgrade;

test('a halted version stays blocked until an upgrade to it completes after the halt', () => {
  const canaries = upgrade('1.1.0', { completionTime: day(1) });
  const recorded = haltedVersions([canaries, upgrade('1.1.0', { failure: { time: day(2) } })], []);
  expect(recorded).toEqual([{ version: '1.1.0', time: day(2) }]);
  expect(haltedVersions([canaries, upgrade('1.1.1', { completionTime: day(3) })], recorded)).toEqual(recorded);
  expect(haltedVersions([upgrade('1.1.0', { completionTime: day(3) })], recorded)).toEqual([]);
});
