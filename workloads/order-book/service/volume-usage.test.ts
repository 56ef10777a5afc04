import { tmpdir } from 'node:os';
import { createRegistry } from '@sluice/runtime/telemetry';
import { expect, test, vi } from 'vitest';
import { createBookMetrics } from './book-metrics.ts';
import { observeVolume } from './volume-usage.ts';

function scraper(directory: string, measure?: Parameters<typeof observeVolume>[2]): () => Promise<number | undefined> {
  const { volumeUsed } = createBookMetrics(createRegistry(), []);
  observeVolume(volumeUsed, directory, measure);
  return async () => (await volumeUsed.get()).values[0]?.value;
}

test('follows the used fraction of the volume', async () => {
  const usage = { blocks: 100, bavail: 75, bsize: 4_096 };
  const scrape = scraper('data', async () => usage);
  await expect.poll(scrape).toBe(0.25);
  usage.bavail = 0;
  await expect.poll(scrape).toBe(1);
});

test('reports NaN if the volume cannot be measured', async () => {
  await expect.poll(scraper(`${tmpdir()}/sluice-missing/data`)).toBeNaN();
});

test('a hung disk delays no scrape, and is measured only once', async () => {
  const measure = vi.fn(() => new Promise<never>(() => undefined));
  const scrape = scraper('data', measure);
  await scrape();
  await scrape();
  expect(measure).toHaveBeenCalledOnce();
});
