/** The reason and the message of the `Ready` condition. */
export interface Explanation {
  readonly reason: string;
  readonly message: string;
}
