import { createHash } from 'node:crypto';
import { canonicalJson } from '@sluice/runtime';
import type * as Rewrite from '../../../cli/inject/rewrite.ts';
import type * as Manifests from '../../../cli/manifests/manifest-files.ts';
import type * as Kit from '../../../libraries/kit/index.ts';
import type * as Symbols from '../../../workloads/order-book/service/symbols.ts';
import type * as Counter from '../../../workloads/sequence-counter/standalone/manifest.ts';
import type { SourceTree } from '../../stored-formats/source-tree.ts';
import type { InputFile, Reader } from './recording.ts';

/** Returns what the code of `tree` reads from a file, or undefined if it refuses the file. */
export async function loadFileReplay(tree: SourceTree): Promise<(file: InputFile) => object | undefined> {
  const { parseAuthConfig, parseYaml } = await tree.load<typeof Kit>(
    'libraries/kit/index.ts',
    'workloads/kit/index.ts',
  );
  const { parseSymbols } = await tree.load<typeof Symbols>('workloads/order-book/service/symbols.ts');
  const { parseManifest } = await tree.load<typeof Counter>('workloads/sequence-counter/standalone/manifest.ts');
  const { parseDocuments, parseManifests } = await tree.load<typeof Manifests>('cli/manifests/manifest-files.ts');
  const { injecting, rewriteDocuments } = await tree.load<typeof Rewrite>('cli/inject/rewrite.ts');
  const readers: Record<Reader, (file: InputFile) => object> = {
    symbols: ({ text }) => parseSymbols(text),
    counter: ({ text }) => parseManifest(text),
    auth: ({ text }) => parseAuthConfig(parseYaml(text)),
    manifests({ text, encoding }) {
      const bytes = Buffer.from(text, encoding);
      const objects = canonicalJson(parseManifests(bytes, 'input'));
      const injected = unlessRefused(() => rewriteDocuments(parseDocuments(bytes, 'input'), injecting('drain:1')));
      // The objects are as long as the file, and their form is not Sluice's to extend, so a digest is enough.
      const digest = createHash('sha256').update(objects).digest('hex').slice(0, 12);
      return { digest, injectedWorkloads: injected?.report.length ?? 'refused' };
    },
  };
  return (file) => unlessRefused(() => readers[file.reader](file));
}

function unlessRefused<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
