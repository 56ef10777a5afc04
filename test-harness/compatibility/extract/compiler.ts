import { join } from 'node:path';
import { ScriptTarget } from 'typescript/ast';
import { API, ModuleKind, type Program } from 'typescript/sync';

/** Loads `files` into the TypeScript compiler and runs `inspect`. Only the types that it asks for are computed. */
export function withProgram<T>(root: string, files: readonly string[], inspect: (program: Program) => T): T {
  const api = new API({ cwd: root });
  try {
    const program = api.createProgram(
      files.map((file) => join(root, file)),
      {
        module: ModuleKind.NodeNext,
        target: ScriptTarget.ES2024,
        lib: ['lib.es2024.d.ts', 'lib.esnext.disposable.d.ts'],
        types: ['node'],
        typeRoots: [join(root, 'node_modules/@types')],
        strict: true,
        exactOptionalPropertyTypes: true,
        noUncheckedIndexedAccess: true,
        allowImportingTsExtensions: true,
        noEmit: true,
      },
    );
    return inspect(program);
  } finally {
    api.close();
  }
}
