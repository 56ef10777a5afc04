import { type BreakingChange, compareEntries, missingFrom } from './breaking-change.ts';
import { compareSchemas, type Schema } from './schema.ts';

export interface Route {
  /** The scopes that the bearer token needs. Absent if the route needs no token. */
  readonly scopes?: readonly string[];
  /** An object schema with one property per parameter (`query.limit`, `header.x-account`) and one for the `body`. */
  readonly request: Schema;
  /** Response bodies by status and media type, as in `200 application/json`. */
  readonly responses: Readonly<Record<string, Schema>>;
  /** The error codes of the problem documents that the route returns, each after its status. */
  readonly errors: readonly string[];
}

/** Routes by program, method and path, as in `order-book GET /v1/depth`. */
export type Routes = Readonly<Record<string, Route>>;

export function compareRoutes(before: Routes, after: Routes): BreakingChange[] {
  return compareEntries(
    before,
    after,
    (name) => ({
      item: `route ${name}`,
      problem: 'was removed',
      remedy: 'Restore the route. If it moved, serve both paths.',
    }),
    (name, old, current) => compareRoute(`route ${name}`, old, current),
  );
}

function compareRoute(item: string, before: Route, after: Route): BreakingChange[] {
  const change = (problem: string): BreakingChange => ({
    item,
    problem,
    remedy: 'Revert the change so that existing clients keep working.',
  });
  return [
    ...(before.scopes === undefined && after.scopes !== undefined ? [change('now requires a token')] : []),
    ...missingFrom(after.scopes, before.scopes).map((scope) => change(`now requires the scope ${scope}`)),
    ...missingFrom(before.errors, after.errors).map((error) => change(`no longer returns ${error}`)),
    ...compareSchemas(`${item} request`, before.request, after.request, 'input'),
    ...compareEntries(
      before.responses,
      after.responses,
      (response) => change(`no longer returns ${response}`),
      (response, old, current) => compareSchemas(`${item} response ${response.split(' ')[0]}`, old, current, 'output'),
    ),
  ];
}
