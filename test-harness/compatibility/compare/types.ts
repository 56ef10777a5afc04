import { type BreakingChange, compareEntries, type Direction } from './breaking-change.ts';
import {
  alternatives,
  describe,
  type Export,
  type External,
  isExternal,
  isObject,
  isReference,
  type ObjectShape,
  type PackageTypes,
  primitiveOf,
  resolve,
  type Shape,
  type SignatureShape,
} from './type-shape.ts';

const opposite = (direction: Direction): Direction => (direction === 'input' ? 'output' : 'input');
const isTop = (shape: Shape): boolean => shape === 'unknown' || shape === 'any';

const remedies: Record<Direction, string> = {
  input: 'Keep accepting the previous type, for example with a union or an overload.',
  output: 'Keep providing the previous type, and add a new member or export for the new one.',
};

/**
 * Compares the exports of the published packages structurally, so renaming or moving an internal type has no effect.
 *
 * Assignability alone would not do: it accepts the removal of an optional property, compares method parameters
 * bivariantly, and rejects any two copies of a class with private members.
 */
export function compareTypes(before: PackageTypes, after: PackageTypes): BreakingChange[] {
  const comparison = new TypeComparison(before.definitions, after.definitions);
  const pairs: [item: string, before: Export, after: Export][] = [];
  const removals = compareEntries(
    before.entryPoints,
    after.entryPoints,
    (specifier) => ({
      item: `entry point ${specifier}`,
      problem: 'was removed',
      remedy: 'Restore it in the `exports` of the package.',
    }),
    (specifier, oldExports, currentExports) =>
      Object.entries(oldExports).flatMap(([name, old]) => {
        const item = `export ${specifier} ${name}`;
        const current = Object.hasOwn(currentExports, name) ? currentExports[name] : undefined;
        const remedy = 'Export it again and mark it @deprecated.';
        if (current === undefined) return [{ item, problem: 'was removed or renamed', remedy }];
        pairs.push([item, old, current]);
        return (['value', 'type'] as const)
          .filter((meaning) => old[meaning] !== undefined && current[meaning] === undefined)
          .map((meaning) => ({ item, problem: `is no longer exported as a ${meaning}`, remedy }));
      }),
  );
  // Compare exported values before exported types, because the values reveal whether each named type is used as an
  // input, an output or both.
  for (const [item, old, current] of pairs) {
    if (old.value === undefined || current.value === undefined) continue;
    comparison.compare(item, old.value, current.value, 'output');
    comparison.compareConstantTable(item, old.value, current.value);
  }
  for (const [item, old, current] of pairs) comparison.compareExportedType(item, old, current);
  return [...removals, ...comparison.changes.values()];
}

class TypeComparison {
  readonly changes = new Map<string, BreakingChange>();
  private readonly visited = new Set<string>();
  /** For each named type of the snapshot, whether the comparison has reached it as an input, an output or both. */
  private readonly usage = new Map<string, Set<Direction>>();
  private readonly oldDefinitions: PackageTypes['definitions'];
  private readonly newDefinitions: PackageTypes['definitions'];

  constructor(oldDefinitions: PackageTypes['definitions'], newDefinitions: PackageTypes['definitions']) {
    this.oldDefinitions = oldDefinitions;
    this.newDefinitions = newDefinitions;
  }

  /**
   * Compares an exported type. Users can read any value that they declare with it, so it is always an output. It is also
   * an input, unless exported values only return it.
   */
  compareExportedType(item: string, before: Export, after: Export): void {
    if (before.type === undefined || after.type === undefined) return;
    const used = isReference(before.type) ? this.usage.get(before.type.ref) : undefined;
    const directions: Direction[] = used?.has('input') === false ? ['output'] : ['input', 'output'];
    for (const direction of directions) this.compare(item, before.type, after.type, direction);
    if ((after.requiredGenerics ?? 0) > (before.requiredGenerics ?? 0)) {
      this.report(item, 'requires more type arguments', 'Give the new type parameter a default.');
    }
    this.compareGenerics(item, before.generics, after.generics);
  }

  /** Users derive unions from an `as const` table of literals with `keyof typeof`, which a new key widens. */
  compareConstantTable(item: string, before: Shape, after: Shape): void {
    const [old, current] = [resolve(before, this.oldDefinitions), resolve(after, this.newDefinitions)];
    if (!isObject(old) || !isObject(current)) return;
    const values = Object.values(old.members);
    if (values.length === 0 || values.some((value) => primitiveOf(value) === undefined)) return;
    for (const key of Object.keys(current.members).filter((name) => !Object.hasOwn(old.members, name))) {
      this.report(`${item}.${key}`, 'widens the keys of a constant table', 'Export the new entry separately.');
    }
  }

  compare(path: string, before: Shape, after: Shape, direction: Direction): void {
    if (!this.enter('union', before, after, direction)) return;
    const item = isReference(before) ? `type ${before.ref}` : path;
    let olds = alternatives(before, this.oldDefinitions);
    let currents = alternatives(after, this.newDefinitions);
    if (direction === 'input') olds = widenIntersections(olds, currents);
    else currents = widenIntersections(currents, olds);
    const acceptsAnything = direction === 'input' ? currents.some(isTop) : olds.some(isTop) || before === 'void';
    if (acceptsAnything) return;

    const matched = new Set<Shape>();
    const lost = olds.filter((old) => {
      const counterpart = this.counterpartOf(old, currents);
      if (counterpart === undefined) return true;
      matched.add(counterpart);
      this.compareStructures(item, old, counterpart, direction);
      return false;
    });
    const added = currents.filter((current) => !matched.has(current));
    const problem = direction === 'input' ? inputProblem(lost, currents) : outputProblem(lost, added, olds, currents);
    if (problem !== undefined) this.report(item, problem, remedies[direction]);
  }

  /** Returns false if this pair of named types has been compared before, which ends the recursion. */
  private enter(step: string, before: Shape, after: Shape, direction: Direction): boolean {
    if (!isReference(before)) return true;
    this.usage.set(before.ref, (this.usage.get(before.ref) ?? new Set<Direction>()).add(direction));
    const key = JSON.stringify([step, before, after, direction]);
    if (this.visited.has(key)) return false;
    this.visited.add(key);
    return true;
  }

  private report(item: string, problem: string, remedy: string): void {
    this.changes.set(`${item} ${problem}`, { item, problem, remedy });
  }

  /** The member of the new union that corresponds to a member of the old one. */
  private counterpartOf(before: Shape, candidates: readonly Shape[]): Shape | undefined {
    const text = JSON.stringify(before);
    const identical = candidates.find((candidate) => JSON.stringify(candidate) === text);
    if (identical !== undefined) return identical;
    const old = resolve(before, this.oldDefinitions);
    const ranked = candidates
      .map((candidate) => ({ candidate, score: similarity(old, resolve(candidate, this.newDefinitions)) }))
      .sort((a, b) => b.score - a.score);
    return ranked.find(({ score }) => score > 0)?.candidate;
  }

  private compareStructures(path: string, before: Shape, after: Shape, direction: Direction): void {
    if (!this.enter('structure', before, after, direction)) return;
    const item = isReference(before) ? `type ${before.ref}` : path;
    const old = resolve(before, this.oldDefinitions);
    const current = resolve(after, this.newDefinitions);
    if (isObject(old) && isObject(current)) this.compareObjects(item, old, current, direction);
    if (isExternal(old) && isExternal(current)) this.compareExternals(item, old, current, direction);
  }

  private compareExternals(item: string, before: External, after: External, direction: Direction): void {
    if (before.external !== after.external && (after.external === 'Array') === (direction === 'input')) {
      this.report(item, `changed from ${before.external} to ${after.external}`, remedies[direction]);
    }
    for (const [index, old] of (before.args ?? []).entries()) {
      this.compare(item, old, after.args?.[index] ?? 'never', direction);
    }
  }

  private compareObjects(item: string, before: ObjectShape, after: ObjectShape, usedAs: Direction): void {
    const direction = before.nominal ? 'output' : usedAs;
    const [olds, currents] = [membersOf(before), membersOf(after)];
    for (const [name, old] of olds) {
      const current = currents.get(name);
      const path = `${item}.${name}`;
      if (current === undefined) {
        this.report(path, 'was removed or renamed', 'Restore the member and mark it @deprecated.');
        continue;
      }
      if (direction === 'output' && current.optional && !old.optional) {
        this.report(path, 'may now be absent', remedies.output);
      }
      this.compare(path, old.shape, current.shape, direction);
    }
    if (direction === 'input') {
      for (const [name, { optional }] of currents) {
        if (optional || olds.get(name)?.optional === false) continue;
        this.report(
          `${item}.${name}`,
          'is now required',
          'Make it optional, because users supply values of this type.',
        );
      }
      if (after.nominal) this.report(item, 'now has private members', 'Accept an interface instead of the class.');
    }
    this.compareOverloads(item, before.calls, after.calls, direction);
    this.compareOverloads(`${item} constructor`, before.constructors, after.constructors, direction);
  }

  /**
   * Checks that every old overload has a compatible new one. If there is none, the differences from the closest new
   * overload are reported.
   */
  private compareOverloads(
    item: string,
    before: readonly SignatureShape[] = [],
    after: readonly SignatureShape[] = [],
    direction: Direction,
  ): void {
    for (const old of before) {
      const cost = (candidate: SignatureShape): number => {
        const trial = new TypeComparison(this.oldDefinitions, this.newDefinitions);
        for (const key of this.visited) trial.visited.add(key);
        trial.compareSignatures(item, old, candidate, direction);
        return trial.changes.size;
      };
      const closest =
        after.find((candidate) => JSON.stringify(candidate) === JSON.stringify(old)) ??
        after.toSorted((a, b) => cost(a) - cost(b))[0];
      if (closest === undefined) this.report(item, 'can no longer be called', 'Restore the signature.');
      else this.compareSignatures(item, old, closest, direction);
    }
  }

  /**
   * Compares two function signatures. The direction is `output` for a function that users call, and `input` for a
   * callback that users write.
   */
  private compareSignatures(item: string, before: SignatureShape, after: SignatureShape, direction: Direction): void {
    if (direction === 'output' && after.required > before.required) {
      const problem = `now requires ${after.required} arguments instead of ${before.required}`;
      this.report(item, problem, 'Make the new parameter optional.');
    }
    if (direction === 'input' && after.required < before.required) {
      this.report(item, 'may now be called with fewer arguments', 'Keep passing every argument to the callback.');
    }
    const compareParameter = (name: string, old: Shape, current: Shape | undefined): void => {
      if (current === undefined) this.report(`${item}(${name})`, 'was removed', 'Restore the parameter.');
      else this.compare(`${item}(${name})`, old, current, opposite(direction));
    };
    for (const [index, old] of before.parameters.entries()) {
      compareParameter(`parameter ${index + 1}`, old, after.parameters[index] ?? after.rest);
    }
    if (before.rest !== undefined) compareParameter('rest parameter', before.rest, after.rest);
    this.compareGenerics(item, before.generics, after.generics);
    if (direction === 'output' || after.returns !== 'void') {
      this.compare(`${item}()`, before.returns, after.returns, direction);
    }
  }

  /** Compares the constraints of type parameters as inputs, because users choose the type arguments. */
  private compareGenerics(item: string, before: readonly Shape[] = [], after: readonly Shape[] = []): void {
    for (const [index, old] of before.entries()) {
      const path = `${item}<type parameter ${index + 1}>`;
      const current = after[index];
      if (current === undefined) this.report(path, 'was removed', 'Restore the type parameter.');
      else this.compare(path, old, current, 'input');
    }
  }
}

function membersOf({ members }: ObjectShape): Map<string, { shape: Shape; optional: boolean }> {
  return new Map(
    Object.entries(members).map(([key, shape]) => [key.replace(/\?$/, ''), { shape, optional: key.endsWith('?') }]),
  );
}

/** Replaces each intersection `A & B` in `provided` with `A`, if `A` is one of the `expected` types. */
function widenIntersections(provided: readonly Shape[], expected: readonly Shape[]): Shape[] {
  const isExpected = (part: Shape): boolean => expected.some((one) => JSON.stringify(one) === JSON.stringify(part));
  return provided.map((shape) =>
    isExternal(shape) && shape.external === 'Intersection' ? (shape.args?.find(isExpected) ?? shape) : shape,
  );
}

/** Scores how likely it is that the type `after` is the new version of `before`. Returns 0 if it cannot be. */
function similarity(before: Shape, after: Shape): number {
  if (isExternal(before) && isExternal(after)) {
    const family = ({ external }: External): string => external.replace('ReadonlyArray', 'Array');
    return family(before) === family(after) ? 1 : 0;
  }
  if (!isObject(before) || !isObject(after)) return 0;
  const currents = membersOf(after);
  let score = 1;
  for (const [name, { shape }] of membersOf(before)) {
    const current = currents.get(name)?.shape;
    // A property that has the same literal type in the old and the new type is a union discriminant. It outweighs any
    // number of properties that match only by name.
    if (current !== undefined) score += primitiveOf(shape) !== undefined && shape === current ? 1_000 : 1;
  }
  return score;
}

/** Whether a union contains the primitive type of a literal. */
function covers(union: readonly Shape[], literal: Shape): boolean {
  const primitive = primitiveOf(literal);
  return primitive !== undefined && union.includes(primitive);
}

function inputProblem(lost: readonly Shape[], currents: readonly Shape[]): string | undefined {
  const rejected = lost.filter((old) => !covers(currents, old));
  return rejected.length === 0 ? undefined : `no longer accepts ${describe({ union: rejected })}`;
}

/**
 * Describes a breaking change to an output union, if any. It is compatible to lose `undefined` or `null`, and for an
 * enumeration or a union of objects to gain members.
 */
function outputProblem(
  lost: readonly Shape[],
  added: readonly Shape[],
  olds: readonly Shape[],
  currents: readonly Shape[],
): string | undefined {
  const extendsUnion = (current: Shape): boolean => {
    if (typeof current !== 'string') return olds.filter((old) => typeof old !== 'string').length > 1;
    const primitive = primitiveOf(current);
    return primitive !== undefined && olds.some((old) => old === primitive || primitiveOf(old) === primitive);
  };
  const unexpected = added.filter((current) => !extendsUnion(current));
  if (unexpected.length > 0)
    return `can now be ${describe({ union: unexpected })}, but was ${describe({ union: olds })}`;
  const gone = lost.filter(
    (old) => (typeof old !== 'string' || primitiveOf(old) !== undefined) && !covers(currents, old),
  );
  return gone.length === 0 ? undefined : `can no longer be ${describe({ union: gone })}`;
}
