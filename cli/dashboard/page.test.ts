import type { OrderBook, SequenceCounter } from '@sluice/api';
import { expect, test } from 'vitest';
import { recordHealthStates } from '../../operator/controllers/testing/health-states.ts';
import type { SluiceResource } from '../inventory/resources.ts';
import { advice, type Finding, problem } from '../status/finding.ts';
import { type PageOptions, renderPage } from './page.ts';
import type { Entry } from './snapshot.ts';

const kind = 'SequenceCounter';
const options: PageOptions = { context: 'prod', namespace: '', clusterFlags: ['--context=prod'], filter: '', nowMs: 0 };

function entry(name: string, findings: Finding[] = []): Entry {
  const state = findings.length === 0 ? 'Ready' : 'Degraded';
  return {
    resource: { kind, metadata: { name }, spec: { replicas: 1 } } as SluiceResource,
    assessment: { kind, namespace: 'shop', name, version: '', state, findings, details: {}, pods: [], warnings: [] },
  };
}

const entries = [
  ...Array.from({ length: 1_000 }, (_, index) => entry(`counter-${index}`)),
  entry(
    'last',
    ['OOMKilled', 'NoHolder', 'ProbeFailing', 'ProbeFailing'].map((reason) =>
      problem(reason, '', advice('', 'kubectl sluice logs last')),
    ),
  ),
];

function page(filter: string): string {
  const snapshot = { readAtMs: 0, sections: [{ kind, entries } as const], notChecked: [] };
  return `${renderPage({ snapshot }, { ...options, filter })}`;
}

const namesIn = (markup: string): string[] => markup.match(/[\w-]+(?=<\/h3>)/g) ?? [];

test('a large fleet shows its problems first, and the filter finds the rest', () => {
  expect(namesIn(page('')).slice(0, 2)).toEqual(['last', 'counter-0']);
  expect(page('')).toContain('950 more not shown');
  expect(namesIn(page(' Shop/Counter-999 '))).toEqual(['counter-999']);
});

test('a problem comes before the healthy resources of other kinds', () => {
  const sections = [
    { kind: 'OrderBook', entries: [entry('spot'), entry('futures')] },
    { kind, entries: [entry('orders'), entry('invoices', [problem('UnknownVersion', '', advice(''))])] },
  ] as const;
  const markup = `${renderPage({ snapshot: { readAtMs: 0, sections, notChecked: [] } }, options)}`;
  expect(namesIn(markup)).toEqual(['invoices', 'spot', 'futures', 'orders']);
  expect(markup).toContain('2 found, 1 listed under Problems');
});

test('a resource whose spec has an unknown version still shows the version that it runs', async () => {
  const states = await recordHealthStates();
  for (const kind of ['OrderBook', 'SequenceCounter'] as const) {
    const running = (states.get(`${kind}: ready`) as OrderBook | SequenceCounter).spec.version;
    const entries = [{ ...entry('any'), resource: states.get(`${kind}: unknown version`) as SluiceResource }];
    const snapshot = { readAtMs: 0, sections: [{ kind, entries }], notChecked: [] };
    expect(`${renderPage({ snapshot }, options)}`).toContain(`<dt>Version</dt><dd>${running}</dd>`);
  }
});

test('a suggested command selects the cluster that the page shows', () => {
  expect(page('last')).toContain('<code>kubectl sluice logs last --context=prod</code>');
});

test('findings after the first two are listed by their reason', () => {
  expect(page('last')).toMatch(/OOMKilled:.*NoHolder:.*Also reported: ProbeFailing\./s);
});

test('an outage before the first read does not look like an empty cluster', () => {
  const markup = `${renderPage({ failure: 'connect ECONNREFUSED' }, options)}`;
  expect(markup).toContain('Cannot read the cluster: connect ECONNREFUSED.');
  expect(markup).not.toContain('None found');
});
