import { type BreakingChange, compareEntries, missingFrom } from './breaking-change.ts';
import { compareSchemas, type Schema } from './schema.ts';

/** One served version of a CustomResourceDefinition. */
interface CrdVersion {
  /** What clients address the resource by: scope, names and subresources, as in `short name appd`. */
  readonly traits: readonly string[];
  readonly schema: Schema;
}

/** CRDs by kind and version, as in `OrderBook/v1alpha1`. */
export type Crds = Readonly<Record<string, CrdVersion>>;

/**
 * Returns the breaking changes between two sets of CRDs. The whole schema must keep accepting every value that it
 * accepted before, because the API server validates `status` too and stored objects must stay valid.
 */
export function compareCrds(before: Crds, after: Crds): BreakingChange[] {
  const lost = (name: string, problem: string): BreakingChange => ({
    item: `CRD ${name}`,
    problem,
    remedy: 'Restore it, because existing manifests and clients use it.',
  });
  return compareEntries(
    before,
    after,
    (name) => lost(name, 'is no longer served'),
    (name, old, current) => [
      ...missingFrom(old.traits, current.traits).map((trait) => lost(name, `lost its ${trait}`)),
      ...compareSchemas(`CRD ${name}`, old.schema, current.schema, 'input'),
    ],
  );
}
