import * as Type from 'typebox';
import { Value } from 'typebox/value';
import type { NetworkPolicySpec } from './shared-fields.ts';

// A misspelled field would leave an empty selector, which matches everything, so unknown fields are rejected.
const closed = { additionalProperties: false };
const NAME = '[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?';
const KEY = `^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?${NAME}$`;
const key = Type.String({ pattern: KEY });
const value = Type.String({ pattern: `^(${NAME})?$` });
const requirement = Type.Union([
  Type.Object({ key, operator: Type.Enum(['In', 'NotIn']), values: Type.Array(value, { minItems: 1 }) }, closed),
  Type.Object({ key, operator: Type.Enum(['Exists', 'DoesNotExist']) }, closed),
]);
const selector = Type.Object(
  {
    matchLabels: Type.Optional(Type.Record(key, value, closed)),
    matchExpressions: Type.Optional(Type.Array(requirement)),
  },
  closed,
);
const peer = Type.Object({ namespaceSelector: selector, podSelector: Type.Optional(selector) }, closed);
const schema = Type.Array(peer, { maxItems: 16 });

/** NetworkPolicy peers that may reach the metrics ports, in addition to labeled scrapers in labeled namespaces. */
export type ScraperPeers = NonNullable<NetworkPolicySpec['clients']>;

/** Parses scraper peers from JSON. Returns undefined if the text is not a list of at most 16 valid peers. */
export function parseScraperPeers(json: string): ScraperPeers | undefined {
  try {
    const peers: unknown = JSON.parse(json);
    return Value.Check(schema, peers) ? peers : undefined;
  } catch {
    return undefined;
  }
}
