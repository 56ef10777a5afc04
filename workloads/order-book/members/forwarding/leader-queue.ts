/** The position of one forwarded request. */
interface QueuePosition {
  recordResponse(): void;
  /** Returns whether the leader has responded since the last call, most recently to a request ahead of this one. */
  isAdvancing(): boolean;
}

/**
 * Distinguishes a busy leader from a lost request. The leader handles a member's requests in order, so retrying one that
 * only waits for its turn would move it to the back of the queue.
 */
export class LeaderQueue {
  private sent = 0;
  /** The position of the latest response, by pod. A replaced leader still responds to the requests that it received. */
  private readonly lastResponses = new Map<string, number>();

  enter(pod: string): QueuePosition {
    const position = ++this.sent;
    const lastResponse = (): number => this.lastResponses.get(pod) ?? 0;
    let seen = lastResponse();
    return {
      recordResponse: () => {
        this.lastResponses.set(pod, position);
      },
      isAdvancing: () => {
        const hasResponded = lastResponse() !== seen;
        seen = lastResponse();
        return hasResponded && seen < position;
      },
    };
  }
}
