#!/usr/bin/env node
import { launch } from './launch.js';

await launch('sluice-history', 'workloads/trade-history/main.ts');
