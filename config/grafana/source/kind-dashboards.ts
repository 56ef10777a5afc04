import type { KindName } from '@sluice/api';
import { appDeploymentDashboard } from './app-deployment.ts';
import type { DashboardDefinition } from './dashboard.ts';
import { orderBookDashboard } from './order-book.ts';
import { sequenceCounterDashboard } from './sequence-counter.ts';

export const kindDashboards: Readonly<Record<KindName, DashboardDefinition>> = {
  AppDeployment: appDeploymentDashboard,
  SequenceCounter: sequenceCounterDashboard,
  OrderBook: orderBookDashboard,
};
