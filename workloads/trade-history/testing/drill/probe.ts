import { pause, systemClock } from '@sluice/runtime/clock';
import type { Environment } from './environment.ts';
import type { Claim } from './honesty.ts';
import type { Trader } from './trader.ts';

interface Positions {
  readonly positions: readonly { readonly bought: string; readonly sold: string }[];
  readonly asOf: { readonly sequence: string; readonly time: string };
  readonly complete: boolean;
}

const PROBE_MS = 50;

/** Reads an account's position until `signal` aborts. Every other request asks for the client's last order. */
export async function probe(
  { api }: Environment,
  trader: Trader,
  account: string,
  signal: AbortSignal,
): Promise<Claim[]> {
  const claims: Claim[] = [];
  const repeat = async (waits: boolean): Promise<void> => {
    for (; !signal.aborted; await pause(systemClock, PROBE_MS)) {
      const { ledger } = trader;
      const [sentMs, required] = [Date.now(), waits ? { sequence: ledger.lastCommand, ledger } : undefined];
      const headers = { 'sluice-account': account, ...(required && { 'sluice-min-sequence': `${required.sequence}` }) };
      const body = await fetch(`${api.url}/v1/history/positions`, { headers })
        .then((response) => response.json() as Promise<Positions | { asOf?: undefined }>)
        .catch(() => undefined);
      if (body?.asOf === undefined) continue;
      const { positions, asOf, complete } = body;
      const traded = positions.reduce((sum, { bought, sold }) => sum + Number(bought) + Number(sold), 0);
      claims.push({
        sentMs,
        required,
        sequence: Number(asOf.sequence),
        timeMs: Date.parse(asOf.time),
        complete,
        traded,
      });
    }
  };
  await Promise.all([repeat(false), repeat(true)]);
  return claims;
}
