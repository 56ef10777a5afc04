import { join, resolve } from 'node:path';
import { imageSources, orderBookLog } from '../../../build/images/sources.ts';
import { attempt } from '../command.ts';
import type { Step } from '../steps.ts';
import { goEnvironment } from './go-programs.ts';

const root = resolve(import.meta.dirname, '../../../..');

/**
 * The step that fills Go's build cache for Sluice's own images, which are built as soon as the cluster runs. It uses the
 * CPU that is idle while the node image is assembled. A failure is left to the image build to report.
 */
export function warmCacheStep(after: readonly string[]): Step {
  return {
    name: 'go-cache',
    version: '',
    inputs: [],
    after,
    outputs: [],
    lane: 'compile',
    run: async ({ log, signal }) => {
      for (const { module, program } of [orderBookLog, imageSources['go-app'], imageSources.drain])
        await attempt('go', ['build', '-o', '/dev/null', program], {
          cwd: join(root, module),
          env: goEnvironment(),
          log,
          signal,
        });
    },
  };
}
