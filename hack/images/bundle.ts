import { resolve } from 'node:path';
import { build, type InputOptions, type OutputChunk } from 'rolldown';

export interface BundleOptions extends Pick<InputOptions, 'external'> {
  /** Paths in the bundle and its map are relative to this folder, so that every checkout gives the same bytes. */
  readonly root: string;
  /** Path of the first module, absolute or from `root`. */
  readonly entry: string;
  /** Whether it names a source map beside it, which is then in `map`. Default: false. */
  readonly hasMap?: boolean;
}

/**
 * A program as one ES module for Node, named after its entry. Licence comments stay, and so do names: stack traces read like the source.
 * Constants are written out where they are used (decision 0031). Rejects with what the bundler says, also of an import that it cannot find.
 */
export async function bundle({ root, entry, external = [], hasMap = false }: BundleOptions): Promise<OutputChunk> {
  const { output } = await build({
    cwd: root,
    input: resolve(root, entry),
    platform: 'node',
    transform: { target: 'node24' },
    external,
    optimization: { inlineConst: { mode: 'all', pass: 3 } },
    // It would leave such an import to the start of the program.
    onLog: (_level, log, report) => {
      if (log.code === 'UNRESOLVED_IMPORT') report('error', log);
    },
    write: false,
    output: {
      format: 'esm',
      codeSplitting: false,
      sourcemap: hasMap,
      sourcemapExcludeSources: true,
      comments: { legal: true, jsdoc: false, annotation: false },
    },
  });
  return output[0];
}
