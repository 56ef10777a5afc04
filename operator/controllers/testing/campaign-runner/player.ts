import type { Verdict } from '@sluice/runtime/testing';
import { runLifecycle } from '../../order-book/testing/sites/campaign.ts';
import { createCampaign } from '../campaign.ts';

export type Player = (seed: number) => Promise<Verdict & { readonly reached?: readonly string[] }>;

export function createPlayer(isLifecycle: boolean): Player {
  return isLifecycle ? runLifecycle : createCampaign();
}
