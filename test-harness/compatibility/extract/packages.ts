import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { type Checker, type Program, SymbolFlags, type Symbol as TypeScriptSymbol } from 'typescript/sync';
import type { PackageTypes } from '../compare/type-shape.ts';
import { sortedRecord } from './sorted.ts';
import { ShapeBuilder } from './type-shapes.ts';

/** The source files of the `exports` of the packages in `folders`, by import specifier. */
export function readEntryPoints(root: string, folders: readonly string[]): Record<string, string> {
  return sortedRecord(
    folders.flatMap((folder) => {
      const manifest = readFileSync(join(root, folder, 'package.json'), 'utf8');
      const { name, exports } = JSON.parse(manifest) as { name: string; exports: Record<string, string> };
      return Object.entries(exports).map(([subpath, file]) => [posix.join(name, subpath), join(folder, file)] as const);
    }),
  );
}

export function extractPackages(
  root: string,
  program: Program,
  entryPoints: Readonly<Record<string, string>>,
): PackageTypes {
  const { checker } = program.getProject();
  const modules = Object.entries(entryPoints).map(([specifier, path]) => {
    const file = program.getSourceFile(join(root, path));
    const module = file && checker.getSymbolAtLocation(file);
    if (module === undefined)
      throw new Error(`${path}, the entry point of ${specifier}, is missing or exports nothing.`);
    return { specifier, exports: exportsOf(checker, module) };
  });
  const builder = new ShapeBuilder(checker);
  for (const { target } of modules.flatMap(({ exports }) => exports)) builder.reserve(target);
  const described = modules.map(({ specifier, exports }) => {
    const shapes = exports.map(({ name, target, isTypeOnly }) => [name, builder.export(target, isTypeOnly)] as const);
    return [specifier, Object.fromEntries(shapes)] as const;
  });
  return { entryPoints: Object.fromEntries(described), definitions: sortedRecord(Object.entries(builder.definitions)) };
}

function exportsOf(checker: Checker, module: TypeScriptSymbol) {
  // The type of a module has only the exports that exist at run time, which excludes `export type { SomeClass }`.
  const values = new Set(
    checker
      .getTypeOfSymbol(module)
      .getProperties()
      .map(({ name }) => name),
  );
  return checker
    .getExportsOfModule(module)
    .map((symbol) => ({
      name: symbol.name,
      target: symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol,
      isTypeOnly: !values.has(symbol.name),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
