// This module imports nothing, so that a worker thread can load it as `@sluice/kit/coded-error` without the HTTP stack.

/** One kind of failure that a user or another program can act on. */
export interface ErrorDefinition {
  /** The error code, such as `SLUICE_INTERNAL`. It is stable, so clients may depend on it. */
  readonly code: string;
  /** HTTP status, 400–599. */
  readonly status: number;
  /** Summary of the kind of failure. It is the same for every occurrence. */
  readonly title: string;
  /** Whole seconds for the Retry-After header, if the value is constant. */
  readonly retryAfterSeconds?: number;
  /** Default message for the client, used when the error has no more specific one. Falls back to the title. */
  readonly sentence?: string;
}

/** Defines errors and preserves their literal types. A package calls it once, in its `errors.ts`. */
export function defineErrors<const Ds extends Readonly<Record<string, ErrorDefinition>>>(definitions: Ds): Ds {
  return definitions;
}

export interface CodedErrorOptions {
  /** Whole seconds for the Retry-After header. Overrides the value in the definition. */
  readonly retryAfterSeconds?: number;
  /** Extra members of the problem document (RFC 9457, section 3.2). */
  readonly members?: Readonly<Record<string, unknown>>;
  readonly cause?: unknown;
}

/** An error with a code, an HTTP status and an actionable, human-readable message. */
export class CodedError extends Error {
  override readonly name = 'CodedError';
  readonly code: string;
  readonly status: number;
  readonly title: string;
  readonly retryAfterSeconds: number | undefined;
  readonly members: Readonly<Record<string, unknown>>;

  constructor(definition: ErrorDefinition, sentence?: string, options: CodedErrorOptions = {}) {
    super(
      sentence ?? definition.sentence ?? `${definition.title}.`,
      options.cause === undefined ? undefined : { cause: options.cause },
    );
    this.code = definition.code;
    this.status = definition.status;
    this.title = definition.title;
    this.retryAfterSeconds = options.retryAfterSeconds ?? definition.retryAfterSeconds;
    this.members = options.members ?? {};
  }
}
