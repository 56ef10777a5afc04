import type { TokenVerifier } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { FastifyRequest } from 'fastify';
import type { Database } from '../store/database.ts';
import type { TakeSnapshot } from './freshness.ts';

export interface RouteContext {
  readonly clock: Clock;
  readonly log: Logger;
  readonly database: Database;
  readonly snapshot: TakeSnapshot;
  /** Verifies tokens. If absent, requests name their account in a header. */
  readonly auth?: TokenVerifier | undefined;
}

export const MAX_LIMIT = 1_000;

/** Whether the request's account is that of its caller, rather than the one that a header names. */
export function needsCaller({ auth }: RouteContext, { caller }: FastifyRequest): boolean {
  return auth !== undefined || caller !== undefined;
}
