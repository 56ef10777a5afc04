// Runs the commands and manifests of the manual. Each page gets its own namespace and directory.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AppDeployment, OrderBook, parseImageCatalog, SequenceCounter } from '@sluice/api';
import type { Condition, KubeObject } from '@sluice/runtime';
import { eventually } from '@sluice/runtime/clock';
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { type RunningController, startController } from '../../operator/controllers/testing/start-controller.ts';
import { controllers } from '../../operator/controllers.ts';
import { programPath } from '../programs.ts';
import { startPostgres } from '../servers/postgres.ts';
import { LONG_TAG } from '../tier.ts';
import { readSnippets, root, type Snippet, taskPages } from './blocks.ts';
import { manifestOf, manifestsIn } from './manifests.ts';
import { entryFor, filledIn, type PageSetup, pageSetups } from './page-setups.ts';
import { isContained, Terminal, type TerminalOptions } from './terminal.ts';
import { createWorkspace, installTools } from './workspace.ts';

const resources = { AppDeployment, SequenceCounter, OrderBook };
/**
 * The pages whose commands run in the short test tier. Starting a process for each command is slow, so the commands of
 * all other pages run only in the long tier.
 */
const SHORT_TIER_PAGES = /^operations\/(?:installation|kubectl-plugin|production)|README/;

let parent: string;
let operator: RunningController;

beforeAll(async () => {
  parent = await mkdtemp(join(tmpdir(), 'sluice-docs-'));
  await installTools(parent, {
    'sluice-counter': programPath('sequence-counter'),
    'sluice-orderbook': programPath('order-book'),
  });
  const catalog = parseImageCatalog(await readFile(join(root, 'config/manager/catalog.yaml'), 'utf8'));
  operator = await startController(inject('kubeconfig'), /^docs-/, ...controllers({ catalog }));
});

afterAll(async () => {
  await operator?.stop();
  await rm(parent, { recursive: true, force: true });
});

const pages = taskPages.map((page) => {
  const setup = pageSetups[page] ?? {};
  const snippets = readSnippets(page).filter((snippet) => entryFor(setup.notRun, snippet) === undefined);
  const commands = snippets.filter(({ language }) => language === 'shell');
  const blocks = snippets.filter(({ language }) => language === 'yaml');
  return { page, setup, commands, blocks, name: `docs-${page.toLowerCase().replaceAll(/\W/g, '-')}` };
});

test('the API server accepts every manifest, with strict field validation', async () => {
  const workspace = await prepare('docs-manifests', {}, []);
  const folder = join(workspace.directory, 'manifests');
  await mkdir(folder);
  for (const { page, setup, blocks, name } of pages) {
    for (const [index, manifest] of blocks
      .flatMap((block) => manifestsIn(page, setup, filledIn(setup, block)))
      .entries()) {
      await writeFile(join(folder, `${name}-${index}.json`), JSON.stringify(manifest));
    }
  }
  await new Terminal(workspace).run('kubectl create --dry-run=server --validate=strict -f manifests');
});

const withCommands = pages.filter(({ setup, commands }) => commands.length > 0 || setup.before !== undefined);

for (const { page, setup, commands, blocks, name: namespace } of withCommands) {
  test(`the commands of docs/${page} succeed`, { tags: SHORT_TIER_PAGES.test(page) ? [] : [LONG_TAG] }, async () => {
    const workspace = await prepare(namespace, setup, blocks);
    const [background, terminal] = [new Terminal(workspace), new Terminal(workspace)];
    onTestFinished(async () => void (await Promise.all([background.close(), terminal.close()])));
    for (const command of setup.before ?? []) await background.run(command);
    let reasons = await acceptanceReasons(namespace);
    // Readers may start at any section of a page, so a section inherits no shell variables or servers from earlier
    // ones.
    for (const section of Map.groupBy(commands, ({ section }) => section).values()) {
      for (const command of section.map((snippet) => filledIn(setup, snippet))) {
        expect(isContained(command), command).toBe(true);
        await terminal.run(command);
        reasons = await acceptanceReasons(namespace);
      }
      await terminal.close();
    }
    expect(reasons.filter((reason) => reason !== 'Valid' && reason !== setup.rejection)).toEqual([]);
  });
}

/** Creates the namespace, resources, files and database that a page assumes. */
async function prepare(namespace: string, setup: PageSetup, blocks: readonly Snippet[]): Promise<TerminalOptions> {
  await operator.client.raw('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  for (const kind of setup.existing ?? []) {
    const path = `/apis/sluice.dev/v1alpha1/namespaces/${namespace}/${resources[kind].plural}`;
    await operator.client.raw('POST', path, manifestOf(kind, setup));
  }
  const workspace = await createWorkspace(parent, inject('kubeconfig'), namespace);
  for (const block of blocks) {
    const file = entryFor(setup.files, block);
    if (file !== undefined) await writeFile(join(workspace.directory, file), block.text);
  }
  if (!Object.values(setup.replace ?? {}).includes('$POSTGRES_URL')) return workspace;
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  return {
    ...workspace,
    env: { ...workspace.env, POSTGRES_URL: `postgres://sluice@127.0.0.1:${postgres.port}/postgres` },
  };
}

/** Waits until the operator has reconciled the current spec of every resource, and returns the reasons of `Accepted`. */
function acceptanceReasons(namespace: string): Promise<string[]> {
  type Workload = KubeObject & { status?: { conditions?: Condition[] } };
  return eventually(`the operator to reconcile ${namespace}`, { limitMs: 60_000, everyMs: 100 }, async () => {
    const lists = await Promise.all(
      Object.values(resources).map((resource) => operator.client.list<KubeObject>(resource, { namespace })),
    );
    const reasons = lists
      .flatMap(({ items }): Workload[] => items)
      .map(({ metadata, status }) =>
        status?.conditions?.find((one) => one.type === 'Accepted' && one.observedGeneration === metadata.generation),
      )
      .map((accepted) => accepted?.reason);
    return reasons.every((reason) => reason !== undefined) && reasons;
  });
}
