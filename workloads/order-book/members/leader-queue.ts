/** The position of one forwarded request. */
interface QueuePosition {
  recordResponse(): void;
  /** Returns whether the leader has responded since the last call, most recently to a request ahead of this one. */
  isAdvancing(): boolean;
}

/**
 * Distinguishes a busy leader from a lost request. The leader handles a member's requests in order, so retrying one that
 * only waits for its turn would move it to the back of the queue, and would cost a new connection.
 */
export class LeaderQueue {
  private sent = 0;
  private lastResponse = 0;

  enter(): QueuePosition {
    const position = ++this.sent;
    let seen = this.lastResponse;
    return {
      recordResponse: () => {
        this.lastResponse = position;
      },
      isAdvancing: () => {
        const hasResponded = this.lastResponse !== seen;
        seen = this.lastResponse;
        return hasResponded && seen < position;
      },
    };
  }
}
