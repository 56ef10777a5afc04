import { eventually } from '@sluice/runtime';
import { loadedRules, querySeries } from '../deploy/prometheus-api.ts';
import type { Figure } from './figures.ts';
import { OUTAGE_PATIENCE } from './request.ts';

/** Reports how many targets Prometheus scrapes and how many alerting rules it evaluates. */
export async function monitoringFigures(): Promise<Figure[]> {
  // Prometheus may have run on a node that was killed during the demo.
  const { targets, up, rules } = await eventually('Prometheus to scrape a target', OUTAGE_PATIENCE, async () => {
    const [targets, up, rules] = await Promise.all([querySeries('up'), querySeries('up == 1'), loadedRules()]);
    return up.length > 0 && { targets, up, rules };
  });
  const alerting = rules.filter(({ type }) => type === 'alerting').length;
  const failing = rules.filter(({ lastError }) => lastError !== undefined).length;
  return [
    { what: 'Prometheus targets (total, up)', value: `${targets.length}, ${up.length}`, passed: up.length > 0 },
    {
      what: 'alerting rules (loaded, errors)',
      value: `${alerting}, ${failing}`,
      passed: alerting > 0 && failing === 0,
    },
  ];
}
