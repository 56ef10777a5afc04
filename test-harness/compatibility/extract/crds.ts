import { allKinds } from '@sluice/api';
import { customResourceDefinition } from '../../../hack/build/generate/crd.ts';
import type { Crds } from '../compare/crds.ts';
import { normalizeSchema } from './normalize-schema.ts';
import { sortedRecord, sortedSet } from './sorted.ts';

/** Builds the CRDs from their schemas, so that a change is found even before `make generate` has run. */
export function extractCrds(): Crds {
  return sortedRecord(
    Object.values(allKinds).flatMap((kind) => {
      const { group, names, scope, versions } = customResourceDefinition(kind).spec;
      return versions
        .filter(({ served }) => served)
        .map(({ name, schema, subresources }) => {
          const traits = sortedSet([
            `group ${group}`,
            `scope ${scope}`,
            `plural ${names.plural}`,
            `singular ${names.singular}`,
            ...names.shortNames.map((shortName) => `short name ${shortName}`),
            ...(names.categories ?? []).map((category) => `category ${category}`),
            ...Object.keys(subresources).map((subresource) => `subresource ${subresource}`),
          ]);
          return [`${names.kind}/${name}`, { traits, schema: normalizeSchema(schema.openAPIV3Schema) }] as const;
        });
    }),
  );
}
