import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { kindNames, kinds, slugOf } from '@sluice/api';
import { describe, expect, test } from 'vitest';
import { referenceGenerator } from './reference.ts';

const root = join(import.meta.dirname, '../../..');

/** The shared functions in operator/controllers that build conditions, and the types that each builds. */
const shared = {
  accepted: ['Accepted'],
  degraded: ['Degraded'],
  exposureOf: ['Exposed'],
  observedIdleState: ['Idle'],
  kstatusTypeOf: ['Reconciling', 'Stalled'],
  setConditionsWithKstatus: ['Reconciling', 'Stalled'],
  statefulConditions: ['Accepted', 'Authenticated', 'Isolated'],
  upToDate: ['UpToDate'],
};

/** Returns the condition types that a controller's source sets, directly or by calling a function in `shared`. */
function conditionsSetBy(controller: string): string[] {
  const folder = join(root, 'operator/controllers', controller);
  const sources = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts') && !name.startsWith('testing/'))
    .map((name) => readFileSync(join(folder, name), 'utf8'));
  const own = sources
    .filter((text) => text.includes('ConditionInput'))
    .flatMap((text) => [...text.matchAll(/\btype(?::| =) '([A-Z]\w+)'/g)].map(([, type = '']) => type));
  const called = Object.entries(shared)
    .filter(([builder]) => sources.some((text) => text.includes(`${builder}(`)))
    .flatMap(([, types]) => types);
  return [...new Set([...own, ...called])].sort();
}

describe.each(kindNames)('%s', (kind) => {
  const page =
    referenceGenerator.files().find(({ path }) => path === `docs/reference/${slugOf(kind)}.md`)?.content ?? '';

  test('lists the conditions that its controller sets', () => {
    expect(Object.keys(kinds[kind].conditions).sort()).toEqual(conditionsSetBy(slugOf(kind)));
    for (const type of Object.keys(kinds[kind].conditions)) expect(page).toContain(`| \`${type}\` |`);
  });

  test('has a row for every field of spec and status', () => {
    for (const part of ['spec', 'status'] as const) {
      for (const field of Object.keys(kinds[kind][part].properties ?? {}))
        expect(page).toContain(`| \`${part}.${field}\` |`);
    }
  });

  test('lists every validation message', () => {
    const schema = JSON.stringify(kinds[kind].spec);
    const messages = [...schema.matchAll(/"message":("(?:[^"\\]|\\.)*")/g)].map(([, text = '""']) =>
      String(JSON.parse(text)),
    );
    expect(messages.length).toBeGreaterThan(10);
    for (const message of messages) expect(page).toContain(message);
  });
});
