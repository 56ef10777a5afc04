/** The status of SLUICE_TIMELINE_CHANGED. */
const PRECONDITION_FAILED = 412;

interface SessionOptions {
  readonly consistency?: string;
  readonly sequence?: number;
  readonly timeline?: string | undefined;
}

interface ResponseHead {
  readonly status: number;
  readonly headers: { get(name: string): string | null | undefined };
}

/** The latest state of the order book that a client has seen. */
export class Session {
  sequence: number;
  timeline: string | undefined;
  private readonly isRequired: boolean;

  constructor({ consistency, sequence = 0, timeline }: SessionOptions) {
    this.sequence = sequence;
    this.timeline = timeline;
    this.isRequired = consistency === 'session';
  }

  /** Returns the headers that make a request depend on that state. */
  headers(method: string): Record<string, string> {
    const headers: Record<string, string> = {};
    if (!this.isRequired) return headers;
    if (method === 'GET') headers['sluice-min-sequence'] = String(this.sequence);
    if (this.timeline !== undefined) headers['sluice-timeline'] = this.timeline;
    return headers;
  }

  readonly observe = ({ status, headers }: ResponseHead): void => {
    const timeline = headers.get('sluice-timeline') ?? this.timeline;
    if (this.timeline !== undefined && timeline !== this.timeline) {
      // Adopting the timeline from an error that is retried would hide the change from the application.
      if (this.isRequired && status !== PRECONDITION_FAILED) return;
      this.sequence = 0;
    }
    this.timeline = timeline;
    const sequence = Number(headers.get('sluice-sequence') ?? 0);
    this.sequence = Math.max(this.sequence, sequence);
  };
}
