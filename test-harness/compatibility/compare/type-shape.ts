/**
 * A TypeScript type as JSON. A string is a type without structure: a primitive (`string`), a literal (`"buy"`), a type
 * parameter (`$0` of a named type, `#0` of a signature), or the text of a computed type such as `keyof T`.
 */
export type Shape = string | Reference | External | { readonly union: readonly Shape[] } | ObjectShape;

/** A named type of this repository. Its structure is in `PackageTypes.definitions`. */
export interface Reference {
  readonly ref: string;
  readonly args?: readonly Shape[];
}

/** A type that is compared by name and type arguments: one of another package, an array, a tuple or an intersection. */
export interface External {
  readonly external: string;
  readonly args?: readonly Shape[];
}

export interface ObjectShape {
  /** The members by name. An optional property's name ends in `?`, and an index signature is named like `[string]`. */
  readonly members: Readonly<Record<string, Shape>>;
  readonly calls?: readonly SignatureShape[];
  readonly constructors?: readonly SignatureShape[];
  /** Set for a class with private members: users can pass an instance back, but cannot write one themselves. */
  readonly nominal?: true;
}

export interface SignatureShape {
  /** The constraints of the type parameters. */
  readonly generics?: readonly Shape[];
  readonly parameters: readonly Shape[];
  /** The number of parameters that a caller must pass. */
  readonly required: number;
  /** The element type of the rest parameter. */
  readonly rest?: Shape;
  readonly returns: Shape;
}

/** An exported name is a value, a type, or both. */
export interface Export {
  readonly value?: Shape;
  readonly type?: Shape;
  /** The constraints of the type parameters of `type`. */
  readonly generics?: readonly Shape[];
  /** The number of type parameters without a default. */
  readonly requiredGenerics?: number;
}

export interface PackageTypes {
  /** Exports by import specifier and name. */
  readonly entryPoints: Readonly<Record<string, Readonly<Record<string, Export>>>>;
  readonly definitions: Readonly<Record<string, Shape>>;
}

export const isReference = (shape: Shape): shape is Reference => typeof shape !== 'string' && 'ref' in shape;
export const isExternal = (shape: Shape): shape is External => typeof shape !== 'string' && 'external' in shape;
export const isObject = (shape: Shape): shape is ObjectShape => typeof shape !== 'string' && 'members' in shape;

/** The primitive type of a literal type, or undefined if the shape is not a literal. */
export function primitiveOf(shape: Shape): string | undefined {
  if (typeof shape !== 'string') return undefined;
  if (/^["`]/.test(shape)) return 'string';
  if (shape === 'true' || shape === 'false') return 'boolean';
  if (/^-?\d+n$/.test(shape)) return 'bigint';
  return /^-?\d/.test(shape) ? 'number' : undefined;
}

/** Replaces a reference with its definition, in which the type arguments take the place of the type parameters. */
export function resolve(shape: Shape, definitions: PackageTypes['definitions']): Shape {
  if (!isReference(shape)) return shape;
  const definition = definitions[shape.ref];
  if (definition === undefined) throw new Error(`The type ${shape.ref} has no definition in the snapshot.`);
  const { args } = shape;
  if (args === undefined) return resolve(definition, definitions);
  const text = JSON.stringify(definition).replace(/(?<!\\)"\$(\d+)"/g, (_, index) =>
    JSON.stringify(args[Number(index)] ?? 'unknown'),
  );
  return resolve(JSON.parse(text) as Shape, definitions);
}

/** The members of a union, with nested unions flattened. Any other type is its own only member. */
export function alternatives(shape: Shape, definitions: PackageTypes['definitions']): Shape[] {
  const resolved = resolve(shape, definitions);
  if (resolved === 'never') return [];
  if (resolved === 'boolean') return ['false', 'true'];
  if (typeof resolved === 'string') return [resolved];
  return 'union' in resolved ? resolved.union.flatMap((member) => alternatives(member, definitions)) : [shape];
}

/** Formats a type as a short string for use in messages. */
export function describe(shape: Shape): string {
  if (typeof shape === 'string') return shape;
  if ('union' in shape) return shape.union.map(describe).join(' | ');
  if (isObject(shape)) return shape.calls ? 'a function' : `{ ${Object.keys(shape.members).join(', ')} }`;
  const name = isReference(shape) ? shape.ref : shape.external;
  return shape.args === undefined ? name : `${name}<${shape.args.map(describe).join(', ')}>`;
}
