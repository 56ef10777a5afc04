/** A fault at a position in a YAML or JSON text. */
export class YamlError extends Error {
  override readonly name = 'YamlError';
  readonly line: number;
  /** The message without the line. */
  readonly reason: string;

  constructor(text: string, offset: number, reason: string) {
    const line = text.slice(0, offset).split('\n').length;
    super(`line ${line}: ${reason}`);
    this.line = line;
    this.reason = reason;
  }
}
