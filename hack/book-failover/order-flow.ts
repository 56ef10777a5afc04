import type { KubeClient } from '@sluice/runtime';
import { type ClientPod, startClientPod } from '../deploy/client-pod.ts';
import type { Kubectl } from '../deploy/kubectl.ts';
import type { FlowLine } from '../deploy/silence.ts';
import type { Verdict } from './verdict.ts';

/** What the pod said. */
export interface OrderLine extends FlowLine {
  /** Longest answer of the DNS of the cluster since the line before. */
  readonly controlMs: number;
  /** Answers with an error so far; each request was sent again. */
  readonly rejected: number;
  /** While it places orders that stay open: how many there are. */
  readonly resting?: number;
  /** In the last line. */
  readonly verdict?: Verdict;
}

/** It looks for every order; what came of that is in the last line, some time after its end. */
export type OrderFlow = ClientPod<OrderLine>;

export interface OrderFlowOptions {
  readonly namespace: string;
  readonly book: string;
  /** Any with Node 24. */
  readonly image: string;
  /** Orders that stay open all the time; the book needs its binary port for them. */
  readonly resting?: number;
  /** Orders per second at most. */
  readonly rate?: number;
}

export const USUAL_RATE = 160;

/** Starts a pod that places orders in `book` through its Service. */
export function startOrderFlow(
  client: KubeClient,
  kubectl: Kubectl,
  { namespace, book, image, resting = 0, rate = USUAL_RATE }: OrderFlowOptions,
): Promise<OrderFlow> {
  return startClientPod(client, kubectl, {
    namespace,
    name: 'order-flow',
    image,
    program: 'hack/book-failover/flow.ts',
    env: { BOOK: `http://${book}:8080`, RESTING: String(resting), RATE: String(rate) },
    labels: { [`client.sluice.dev/${book}`]: 'true' },
  });
}
