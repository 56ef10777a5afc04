/** An invalid field of a spec or a configuration file. The message starts with the path. */
export class FieldError extends Error {
  override readonly name = 'FieldError';
  /** Such as `symbols[0].tickSize`. Empty for the document itself. */
  readonly path: string;

  constructor(path: string, problem: string) {
    super(`${path || 'the file'} ${problem}`);
    this.path = path;
  }
}
