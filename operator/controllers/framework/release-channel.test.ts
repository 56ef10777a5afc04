import type { OrderBook } from '@sluice/api';
import type { StatefulSet } from '@sluice/runtime';
import { describe, expect, it } from 'vitest';
import { channelRejection, followChannel, upToDate } from './release-channel.ts';

const images = { '1.0.0': 'book:1', '1.9.0': 'book:2', '1.10.0': 'book:3', '1.11.0-rc.1': 'book:4' };
const at = (text: string): number => Date.parse(text);
const saturday = at('2026-12-26T12:00:00Z');

const book = (spec: Partial<OrderBook['spec']>): OrderBook => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'OrderBook',
  metadata: { name: 'spot', namespace: 'ns', uid: 'uid' },
  spec: { version: '1.0.0', ...spec } as OrderBook['spec'],
});
const running = (image: string): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'spot', annotations: { 'sluice.dev/image': image } },
});
const window = { days: ['Sat' as const, 'Sun' as const], startTime: '02:00', durationSeconds: 7_200, timeZone: 'UTC' };
const maintenance = { windows: [window] };

describe('a book that follows a channel', () => {
  it.each([
    ['a new book runs the newest version', { channel: 'stable' as const }, undefined, '1.10.0', undefined],
    ['the fast channel includes prereleases', { channel: 'fast' as const }, undefined, '1.11.0-rc.1', undefined],
    ['a newer version is applied immediately', { channel: 'stable' as const }, 'book:1', '1.10.0', undefined],
    ['never backwards', { channel: 'stable' as const }, 'book:4', '1.11.0-rc.1', undefined],
    ['or in a window', { channel: 'stable' as const, maintenance }, 'book:1', '1.0.0', '2026-12-27T02:00:00.000Z'],
    ['or never', { channel: 'stable' as const, upgrade: 'Never' as const }, 'book:1', '1.0.0', 'never'],
  ])('%s', (_, spec, image, version, next) => {
    const found = followChannel(
      book(spec),
      { statefulSet: image === undefined ? undefined : running(image), images },
      saturday,
    );
    expect(found?.version).toBe(version);
    const { atMs } = found?.next ?? {};
    expect(found?.next && (atMs === undefined ? 'never' : new Date(atMs).toISOString())).toBe(next);
  });

  it('upgrades during a maintenance window, and keeps the new version after the window closes', () => {
    const spec = { channel: 'stable' as const, maintenance };
    const during = at('2026-12-27T03:59:59Z');
    expect(followChannel(book(spec), { statefulSet: running('book:1'), images }, during)).toEqual({
      version: '1.10.0',
    });
    expect(followChannel(book(spec), { statefulSet: running('book:3'), images }, during + 1_000)).toEqual({
      version: '1.10.0',
    });
  });

  it('reports why an upgrade is deferred', () => {
    const channelState = { version: '1.0.0', next: { version: '1.10.0', atMs: at('2026-12-27T02:00:00Z') } };
    expect(upToDate(book({ channel: 'stable' }), channelState)).toMatchObject({
      status: 'False',
      reason: 'WaitsForWindow',
      message: 'The upgrade to version 1.10.0 is scheduled for the maintenance window that opens at 2026-12-27T02:00Z.',
    });
    expect(upToDate(book({}), undefined)).toBeUndefined();
  });

  it('is rejected with an unknown time zone, or a channel without versions', () => {
    const nowhere = { windows: [{ ...window, timeZone: 'Europe/Atlantis' }] };
    expect(channelRejection(book({ channel: 'stable', maintenance: nowhere }), images)?.reason).toBe('InvalidTimeZone');
    expect(channelRejection(book({ channel: 'stable' }), { '1.0.0-rc.1': 'a' })?.reason).toBe('UnknownVersion');
    expect(channelRejection(book({ channel: 'stable', maintenance }), images)).toBeUndefined();
  });
});

describe('a book that a FleetUpgrade manages', () => {
  const managed = (spec: Partial<OrderBook['spec']> = {}) => book({ channel: 'stable', upgrade: 'Fleet', ...spec });
  const permitting = (version: string, windows?: typeof maintenance) => ({
    unproven: [version],
    permit: { version, maintenance: windows },
  });

  it.each([
    ['stays without a permit', managed(), 'book:1', { unproven: [] }, '1.0.0'],
    ['takes the permitted version, not the newest', managed(), 'book:1', permitting('1.9.0'), '1.9.0'],
    ['is never downgraded', managed(), 'book:3', permitting('1.9.0'), '1.10.0'],
    ['takes no version outside its channel', managed(), 'book:1', permitting('1.11.0-rc.1'), '1.0.0'],
    ['waits for its own window', managed({ maintenance }), 'book:1', permitting('1.9.0'), '1.0.0'],
    ['waits for the window of the FleetUpgrade', managed(), 'book:1', permitting('1.9.0', maintenance), '1.0.0'],
    [
      'starts on the newest version that is not being rolled out',
      managed(),
      undefined,
      { unproven: ['1.10.0'] },
      '1.9.0',
    ],
  ])('%s', (_, resource, image, fleet, version) => {
    const statefulSet = image === undefined ? undefined : running(image);
    expect(followChannel(resource, { statefulSet, images, fleet }, saturday)?.version).toBe(version);
  });
});

it('a new resource avoids a version whose FleetUpgrade halted and was deleted', () => {
  const fleet = { unproven: ['1.10.0'], halted: [{ version: '1.9.0', time: '2026-12-01T00:00:00Z' }] };
  const state = followChannel(
    book({ channel: 'stable', upgrade: 'Fleet' }),
    { statefulSet: undefined, images, fleet },
    saturday,
  );
  expect(state).toMatchObject({ version: '1.0.0', halted: fleet.halted });
});

it.each([
  ['Fleet', '1.10.0', '1.10.0'],
  ['Immediately', '1.11.0-rc.1', '1.11.0-rc.1'],
  ['Immediately', '1.0.0', '1.10.0'],
  ['Never', '2.0.0', '2.0.0'],
] as const)('with upgrade %s, retained data of version %s starts on %s', (upgrade, data, version) => {
  const input = {
    statefulSet: undefined,
    images,
    fleet: { unproven: ['1.10.0'] },
    dataVersions: ['1.0.0', data, 'x', undefined],
  };
  expect(followChannel(book({ channel: 'stable', upgrade }), input, saturday)?.version).toBe(version);
});

it('a channel without a version is not reported as up to date', () => {
  const following = book({ channel: 'stable' });
  expect(
    upToDate(following, followChannel(following, { statefulSet: undefined, images: {} }, saturday)),
  ).toBeUndefined();
});
