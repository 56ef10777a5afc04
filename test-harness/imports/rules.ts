import { posix } from 'node:path';
import type { IRegularForbiddenRuleType } from 'dependency-cruiser';
import repository from '../../package.json' with { type: 'json' };
import { folders, testsMayAlso, testTools, toolFolders } from './folders.ts';

type Rule = IRegularForbiddenRuleType;

const tests = '\\.test\\.ts$|/testing/';
const ours = '^(operator|libraries|workloads|cli|config|hack|test-harness|bench|test-e2e)/';
const packages: readonly string[] = repository.workspaces;

/** This package tests the internals of the order book, so it is treated like test code. It is not part of any image. */
const VERIFICATION = 'test-harness/order-book-verification';
const verification = `^${VERIFICATION}/`;

/** The subfolders of each controller that has layers, from the lowest to the highest. */
const controllerLayers = {
  'order-book': [
    'spec',
    'members',
    'volumes',
    'backup',
    'file-journal',
    'transition',
    'validation',
    'requests',
    'states',
    'children',
    'status',
  ],
  'sequence-counter': ['spec', 'ledger', 'state', 'children', 'status'],
};

const under = (path: string): string => `^${path.replaceAll('.', '\\.')}(?=/|$)`;

const paths = Object.keys(folders);
const entriesBelow = (path: string): string[] => paths.filter((other) => other.startsWith(`${path}/`));

/**
 * Resolves the folders that `path` may import according to the `folders` table. Throws if one of them has no entry or
 * is listed after `path`.
 */
function importable(path: string, imports: readonly string[]): string[] {
  return imports.map((name) => {
    const target = name.startsWith('./') ? posix.join(path, '..', name) : name;
    const entries = paths.filter((other) => other === target || other.startsWith(`${target}/`));
    if (entries.length === 0) throw new Error(`${path} lists the import ${target}, which has no entry in folders.ts`);
    const late = entries.find((entry) => paths.indexOf(entry) > paths.indexOf(path));
    if (late !== undefined)
      throw new Error(`${path} lists the import ${target}, but ${late} is in a higher layer in folders.ts`);
    return target;
  });
}

const layerOf = (path: string): readonly string[] => (toolFolders.includes(path) ? toolFolders : [path]);

function codeRule(path: string): Rule {
  const { why, imports } = folders[path] ?? { why: '', imports: [] };
  const tools = path === VERIFICATION ? testTools : [];
  return {
    name: `imports of ${path}`,
    severity: 'error',
    comment: why,
    from: { path: under(path), pathNot: [tests, ...entriesBelow(path).map(under)] },
    to: { path: ours, pathNot: [...layerOf(path), ...importable(path, imports), ...tools].map(under) },
  };
}

/** Returns the package that contains `path`. A top-level folder that is not a package counts as one. */
function packageOf(path: string): string {
  const holding = packages.filter((name) => path === name || path.startsWith(`${name}/`));
  return holding.sort((a, b) => b.length - a.length)[0] ?? path.split('/')[0] ?? path;
}

function testRule(path: string): Rule {
  const home = packageOf(path);
  const codeOfPackage = paths
    .filter((other) => packageOf(other) === home)
    .flatMap((other) => importable(other, folders[other]?.imports ?? []));
  const allowed = new Set([
    ...layerOf(home),
    ...codeOfPackage,
    ...testTools,
    ...(testsMayAlso[home] ?? []),
    ...(testsMayAlso[path] ?? []),
  ]);
  return {
    name: `imports of tests of ${path}`,
    severity: 'error',
    comment: 'A test may import only its own package, the allowed imports of that package, and the test tools.',
    from: { path: `${under(path)}.*(${tests})`, pathNot: entriesBelow(path).map(under) },
    to: { path: ours, pathNot: [...allowed].map(under) },
  };
}

function nameRule(name: string): Rule {
  const others = packages.filter((other) => other !== name && !name.startsWith(`${other}/`));
  return {
    name: 'packages by name',
    severity: 'error',
    comment: 'Import another package by its name (@sluice/…), so that only its exports are used.',
    from: {
      path: under(name),
      pathNot: [tests, verification, ...others.filter((other) => other.startsWith(`${name}/`)).map(under)],
    },
    to: {
      path: others.map(under),
      dependencyTypes: ['local'],
      dependencyTypesNot: ['aliased'],
    },
  };
}

/** A layer of a controller may import only types from the later layers and from the controller's root. */
function layerRules([name, layers]: [string, string[]]): Rule[] {
  const controller = `^operator/controllers/${name}/`;
  return layers.map((layer, index) => ({
    name: `imports of ${name}/${layer}`,
    severity: 'error',
    comment: `Only types may be imported from a higher layer. The layers are ${layers.join(', ')}.`,
    from: { path: `${controller}${layer}/`, pathNot: tests },
    to: {
      path: controller,
      pathNot: layers.slice(0, index + 1).map((lower) => `${controller}${lower}/`),
      dependencyTypesNot: ['type-only'],
    },
  }));
}

export const rules: readonly Rule[] = [
  ...paths.map(codeRule),
  ...paths.map(testRule),
  ...packages.map(nameRule),
  ...Object.entries(controllerLayers).flatMap(layerRules),
  {
    name: 'has an entry',
    severity: 'error',
    comment: 'Every folder needs an import rule. Add an entry for this folder to test-harness/imports/folders.ts.',
    from: { path: ours, pathNot: paths.map(under) },
    to: {},
  },
  {
    name: 'drills are independent',
    severity: 'error',
    comment: 'A drill must not import another drill. Move the shared code to test-e2e/fixtures.',
    from: { path: '^test-e2e/drills/([^/.]+)' },
    to: { path: '^test-e2e/drills/', pathNot: '^test-e2e/drills/$1/' },
  },
  {
    name: 'no cycles',
    severity: 'error',
    comment: 'Imports must not form a cycle. Merge the files, or move the shared code into a separate file.',
    from: {},
    to: { circular: true },
  },
  {
    name: 'ships no tests',
    severity: 'error',
    comment: 'Production code must not import test code.',
    from: { path: '^(operator|libraries|workloads|cli)/', pathNot: [tests, verification] },
    to: { path: [tests, verification] },
  },
  {
    name: 'resolves',
    severity: 'error',
    comment: 'The imported file or package does not exist.',
    from: {},
    to: { couldNotResolve: true },
  },
  {
    name: 'declares its packages',
    severity: 'error',
    comment: 'Declare the dependency in the package.json of the importing package, not only in the root package.json.',
    from: { path: '^(operator|libraries|workloads|cli)/', pathNot: tests },
    to: { dependencyTypes: ['npm-dev', 'npm-no-pkg', 'npm-unknown'], dependencyTypesNot: ['type-only'] },
  },
];
