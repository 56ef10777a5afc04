/**
 * Limits that an object must meet to be cached in full. Ordinary Kubernetes objects stay well below them: the deepest
 * CRD schema has about 60 levels, and an API server stores at most 1.5 MiB by default. The number of values is limited
 * because many small values use far more memory than text does.
 */
export const objectLimits = { depth: 100, values: 100_000, characters: 2 * 2 ** 20 } as const;

export type Excess = 'TooDeep' | 'TooLarge';

export interface Measure {
  /** Approximate JSON length of the value in characters, up to the point where measuring stopped. */
  readonly characters: number;
  /** The first limit that was exceeded, if any. Measuring stops there. */
  readonly excess: Excess | undefined;
}

/** Measures parsed JSON against `objectLimits`. It is iterative because JSON can be nested arbitrarily deep. */
export function measure(root: unknown): Measure {
  const containers: object[] = [];
  const depths: number[] = [];
  let characters = 0;
  let count = 0;
  /** Measures a scalar or queues a container. Returns whether the totals are still within the limits. */
  const add = (value: unknown, depth: number, overhead: number): boolean => {
    characters += overhead;
    if (typeof value === 'string') characters += value.length + 2;
    else if (typeof value !== 'object' || value === null) characters += String(value).length;
    else {
      characters += 2;
      containers.push(value);
      depths.push(depth);
    }
    return count++ <= objectLimits.values && characters <= objectLimits.characters;
  };
  /** A list item adds a comma. A property adds its key, two quotes, a colon and a comma. */
  const addMembers = (container: object, depth: number): boolean => {
    if (Array.isArray(container)) return container.every((item) => add(item, depth, 1));
    for (const key in container) {
      if (!add(container[key as keyof typeof container], depth, key.length + 4)) return false;
    }
    return true;
  };
  let fits = add(root, 1, 0);
  for (let container = containers.pop(); fits && container !== undefined; container = containers.pop()) {
    const depth = depths.pop() ?? 0;
    if (depth > objectLimits.depth) return { characters, excess: 'TooDeep' };
    fits = addMembers(container, depth + 1);
  }
  return { characters, excess: fits ? undefined : 'TooLarge' };
}
