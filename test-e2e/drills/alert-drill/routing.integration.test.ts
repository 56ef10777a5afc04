import { readFileSync } from 'node:fs';
import { eventually, systemClock } from '@sluice/runtime';
import { beforeAll, expect, test } from 'vitest';
import { alerts } from '../../../config/alerts/source/index.ts';
import type { Labels } from '../../../hack/local/deploy/prometheus-api.ts';
import { startAlertmanager } from '../../../test-harness/servers/alertmanager.ts';
import { hasLabels, startReceiver, type WebhookReceiver, withWebhook } from '../../fixtures/alert-receiver.ts';

// Tests config/alertmanager/alertmanager.yml in a real Alertmanager.

const patience = { limitMs: 60_000, everyMs: 50 };
let webhook: WebhookReceiver;
let api: string;

beforeAll(async () => {
  const shipped = readFileSync(new URL('../../../config/alertmanager/alertmanager.yml', import.meta.url), 'utf8');
  webhook = await startReceiver(systemClock, '127.0.0.1');
  const server = await startAlertmanager(withWebhook(shipped, webhook.url));
  api = `${server.url}/api/v2/alerts`;
  return async () => {
    await server.stop();
    webhook[Symbol.dispose]();
  };
}, 600_000);

function labelsOf(alertname: string, more: Labels): Labels {
  const priority = alerts.find(({ name }) => name === alertname)?.priority;
  if (priority === undefined) throw new Error(`there is no alert ${alertname}`);
  return { alertname, priority, ...more };
}

async function fire(all: readonly Labels[]): Promise<void> {
  // Alertmanager skips the group wait for an alert that started earlier than that.
  const startsAt = new Date(Date.now() - 3_600_000).toISOString();
  const body = JSON.stringify(all.map((labels) => ({ labels, startsAt })));
  const response = await fetch(api, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  expect(response.status).toBe(200);
}

async function isInhibited(wanted: Labels): Promise<boolean | undefined> {
  const all = (await (await fetch(api)).json()) as { labels: Labels; status: { inhibitedBy: string[] } }[];
  const found = all.find(({ labels }) => hasLabels(labels, wanted));
  return found && found.status.inhibitedBy.length > 0;
}

test('every alert is delivered to the receiver of its priority', async () => {
  const receivers = { P0: 'p0-page', P1: 'p1-page', P2: 'p2-ticket', P3: 'p3-info' };
  await fire(alerts.map(({ name }) => labelsOf(name, { namespace: 'routes', name })));
  for (const { name, priority } of alerts) {
    const { receiver } = await eventually(name, patience, () =>
      webhook.notifications.find(({ labels }) => hasLabels(labels, { namespace: 'routes', name })),
    );
    expect(receiver, name).toBe(receivers[priority]);
  }
});

test.each([
  ['SluiceBookQuorumLost', 'SluiceBookQuorumAtRisk', 'kind'],
  ['SluiceAppDown', 'SluiceRolloutStalled', 'kind'],
  ['SluiceCounterDown', 'SluiceCertificateExpiring', 'kind'],
  ['SluiceErrorBudgetFastBurn', 'SluiceErrorBudgetSlowBurn', 'kind'],
  ['SluiceUptimeFastBurn', 'SluiceUptimeSlowBurn', 'kind'],
  ['SluiceCertificateExpiryImminent', 'SluiceCertificateExpiring', 'kind'],
  ['SluiceBookVolumeAlmostFull', 'SluiceBookVolumeFilling', 'pod'],
  ['SluiceCounterExhausted', 'SluiceCounterNearlyExhausted', 'counter'],
  ['SluiceBackupStale', 'SluiceBackupFailing', 'name'],
  ['SluicePublishingFailing', 'SluicePublishingLag', 'name'],
])('%s inhibits %s only for the same resource and %s', async (severe, mild, part) => {
  const subject = { cluster: 'same', namespace: severe, name: 'same', [part]: 'same' };
  const [source, target] = [labelsOf(severe, subject), labelsOf(mild, subject)];
  const others = Object.keys(subject).map((label) => ({ ...target, [label]: 'other' }));
  const unaffected = [source, ...others, labelsOf('SluiceOperatorDown', { cluster: 'same' })];
  await fire([...unaffected, target]);
  await eventually(`${mild} is inhibited`, patience, () => isInhibited(target));
  for (const labels of unaffected) expect(await isInhibited(labels), JSON.stringify(labels)).toBe(false);
});
