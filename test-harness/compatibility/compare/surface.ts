import type { BreakingChange } from './breaking-change.ts';
import { type Commands, compareCommands } from './commands.ts';
import { type Conditions, compareConditions } from './conditions.ts';
import { type Crds, compareCrds } from './crds.ts';
import { compareErrorCodes, type ErrorCodes } from './error-codes.ts';
import { compareMetrics, type Metrics } from './metrics.ts';
import { compareEnvironment, compareMakeTargets } from './names.ts';
import { compareRoutes, type Routes } from './routes.ts';
import type { PackageTypes } from './type-shape.ts';
import { compareTypes } from './types.ts';

/** The public API of Sluice. Each section is one file of the snapshot. */
export interface Surface {
  readonly packages: PackageTypes;
  readonly commands: Commands;
  readonly environment: readonly string[];
  readonly routes: Routes;
  readonly 'error-codes': ErrorCodes;
  readonly metrics: Metrics;
  readonly conditions: Conditions;
  readonly crds: Crds;
  readonly 'make-targets': readonly string[];
}

export type Section = keyof Surface;

const comparisons: { readonly [S in Section]: (before: Surface[S], after: Surface[S]) => BreakingChange[] } = {
  packages: compareTypes,
  commands: compareCommands,
  environment: compareEnvironment,
  routes: compareRoutes,
  'error-codes': compareErrorCodes,
  metrics: compareMetrics,
  conditions: compareConditions,
  crds: compareCrds,
  'make-targets': compareMakeTargets,
};

export const sections = Object.keys(comparisons) as readonly Section[];

export function compareSurfaces(before: Surface, after: Surface): BreakingChange[] {
  const compare = <S extends Section>(section: S) => comparisons[section](before[section], after[section]);
  return sections.flatMap(compare);
}
