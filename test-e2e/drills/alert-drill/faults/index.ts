import { appFaults } from './app-deployment.ts';
import { clusterFaults } from './cluster.ts';
import type { Fault } from './fault.ts';
import { bookFaults } from './order-book.ts';
import { counterFaults } from './sequence-counter.ts';

export const faults: readonly Fault[] = [...bookFaults, ...appFaults, ...counterFaults, ...clusterFaults];
