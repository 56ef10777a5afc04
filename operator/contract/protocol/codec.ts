export type Annotations = Readonly<Record<string, string>>;

/** Changes to annotations in the form of a JSON merge patch: `null` removes the annotation. */
export type AnnotationPatch = Readonly<Record<string, string | null>>;

/** A Kubernetes object or a pod template. */
export interface Annotated {
  readonly metadata?: { readonly annotations?: Annotations | undefined } | undefined;
}

/** Converts between a value and the text of an annotation. */
export interface FieldType<T> {
  /** Returns undefined for malformed text, and never throws. */
  decode(text: string): T | undefined;
  encode(value: T): string;
  /** The text that is written for an undefined value. By default, the annotation is absent. */
  readonly unset?: string;
}

export interface Field<T> extends FieldType<T> {
  readonly key: string;
  /** Whether the value changes so often that a change alone causes neither a write nor a reconcile. */
  readonly isVolatile?: boolean;
}

export function field<T>(key: string, type: FieldType<T>): Field<T> {
  return { key, ...type };
}

export function volatileField<T>(key: string, type: FieldType<T>): Field<T> {
  return { key, ...type, isVolatile: true };
}

/** The values of a codec's fields. A missing or malformed value is undefined. */
type Values<T> = { readonly [Name in keyof T]?: T[Name] | undefined };

/** The record that a codec reads and writes, such as `ValuesOf<typeof leaderReport>`. */
export type ValuesOf<C> = C extends Codec<infer T> ? Values<T> : never;

/** Reads and writes the annotations that one party sets on one kind of object. */
export interface Codec<T> {
  readonly fields: { readonly [Name in keyof T]: Field<T[Name]> };
  /** Validates every value, because anyone who may update the object could have written it. The result is shared. */
  read(object: Annotated | undefined): Values<T>;
  /** Like `read`, for the annotations alone. */
  decode(annotations: Annotations | undefined): Values<T>;
  /** Whether the annotation is present, even if it is empty or malformed. */
  has(object: Annotated | undefined, name: keyof T): boolean;
  /** Returns the annotations of the named fields. An undefined value is omitted, unless its type has an `unset` text. */
  write(values: Values<T>): Record<string, string>;
  /** Like `write`, but removes the annotations that `write` omits. */
  patch(values: Values<T>): AnnotationPatch;
  /** Returns a field's annotation key, for use in a message. */
  keyOf(name: keyof T): string;
  /** Returns a JSON-serializable value that changes whenever a field changes that is not volatile. */
  stableContent(object: Annotated | undefined): unknown;
}

const NONE: Annotations = {};

export function codec<T>(fields: Codec<T>['fields']): Codec<T> {
  const names = Object.keys(fields) as (keyof T)[];
  const keys = names.map((name) => fields[name].key);
  const stableKeys = names.filter((name) => !fields[name].isVolatile).map((name) => fields[name].key);
  const cache = new WeakMap<Annotations, { readonly texts: (string | undefined)[]; readonly values: Values<T> }>();

  function decode(annotations = NONE): Values<T> {
    const cached = cache.get(annotations);
    // The annotations may have been changed in place. Comparing the texts costs much less than parsing them.
    if (cached !== undefined && keys.every((key, at) => annotations[key] === cached.texts[at])) return cached.values;
    const texts = keys.map((key) => annotations[key]);
    const values: { [Name in keyof T]?: T[Name] | undefined } = {};
    for (const [at, name] of names.entries()) {
      const text = texts[at];
      values[name] = text === undefined ? undefined : fields[name].decode(text);
    }
    cache.set(annotations, { texts, values: Object.freeze(values) });
    return values;
  }

  function patch(values: Values<T>): AnnotationPatch {
    const changes: Record<string, string | null> = {};
    // An object that satisfies `Values` can have further properties.
    for (const name of names.filter((one) => one in values)) {
      const { key, encode, unset = null } = fields[name];
      const value = values[name];
      changes[key] = value === undefined ? unset : encode(value);
    }
    return changes;
  }

  return {
    fields,
    read: (object) => decode(object?.metadata?.annotations),
    decode,
    has: (object, name) => object?.metadata?.annotations?.[fields[name].key] !== undefined,
    write: (values) => patchAnnotations(NONE, patch(values)),
    patch,
    keyOf: (name) => fields[name].key,
    stableContent: (object) => stableKeys.map((key) => object?.metadata?.annotations?.[key]),
  };
}

/** Returns a copy of `annotations` with the patch applied. */
export function patchAnnotations(annotations: Annotations | undefined, patch: AnnotationPatch): Record<string, string> {
  const patched = { ...annotations };
  for (const [key, text] of Object.entries(patch)) {
    if (text === null) delete patched[key];
    else patched[key] = text;
  }
  return patched;
}

/** Whether the patch would leave `annotations` unchanged. */
export function isPatchApplied(annotations: Annotations | undefined, patch: AnnotationPatch): boolean {
  return Object.entries(patch).every(([key, text]) => (annotations?.[key] ?? null) === text);
}
