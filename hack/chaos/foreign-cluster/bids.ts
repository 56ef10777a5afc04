import { eventually } from '@sluice/runtime';
import { MIN_SEQUENCE_HEADER, SEQUENCE_HEADER } from '../../../workloads/order-book/api/fresh-reads.ts';
import { patience } from './cluster.ts';
import type { Level } from './ledger.ts';

/**
 * Reads the bids, including those of every acknowledged order. Any member serves the depth and may lag, so the request
 * requires the sequence number of an order read, which only the leader serves.
 */
export function bidsOf(url: string): Promise<Level[]> {
  return eventually(`the depth at ${url}`, patience, async () => {
    const sequence = (await get(`${url}/v1/orders?limit=1`)).headers.get(SEQUENCE_HEADER);
    const headers = sequence === null ? {} : { [MIN_SEQUENCE_HEADER]: sequence };
    const depth = await get(`${url}/v1/depth?symbol=BTC-EUR&limit=5000`, headers);
    return ((await depth.json()) as { bids: Level[] }).bids;
  });
}

async function get(url: string, headers: Record<string, string> = {}): Promise<Response> {
  const response = await fetch(url, { headers, signal: AbortSignal.timeout(5_000) });
  if (!response.ok) throw new Error(await response.text());
  return response;
}
