import { published } from '../../../hack/build/packages/build.ts';
import type { Surface } from '../compare/surface.ts';
import { extractCommanderPrograms } from './commander-programs.ts';
import { withProgram } from './compiler.ts';
import { extractConditions, isControllerSource } from './conditions.ts';
import { extractCrds } from './crds.ts';
import { extractEnvironment } from './environment.ts';
import { extractErrorCodes } from './error-codes.ts';
import { extractMakeTargets } from './make-targets.ts';
import { extractMetrics } from './metrics.ts';
import { readOpenApiDocuments } from './openapi-documents.ts';
import { extractPackages, readEntryPoints } from './packages.ts';
import { extractRoutes } from './routes.ts';
import { sortedRecord } from './sorted.ts';
import { readProductSources } from './sources.ts';
import { parseStandardFlags } from './standard-flags.ts';

/** Reads the public API from the source tree. `root` must be the repository that contains this file. */
export async function extractSurface(root: string): Promise<Surface> {
  const sources = readProductSources(root);
  const entryPoints = readEntryPoints(root, published);
  const controllers = sources.map(({ path }) => path).filter(isControllerSource);
  const { packages, conditions } = withProgram(root, [...Object.values(entryPoints), ...controllers], (program) => ({
    packages: extractPackages(root, program, entryPoints),
    conditions: extractConditions(root, program, controllers),
  }));
  const commands = sortedRecord([...(await extractCommanderPrograms(root, sources)), ...parseStandardFlags(sources)]);
  return {
    packages,
    commands,
    environment: extractEnvironment(sources, commands),
    routes: extractRoutes(await readOpenApiDocuments()),
    'error-codes': await extractErrorCodes(root, sources),
    metrics: await extractMetrics(root, sources),
    conditions,
    crds: extractCrds(),
    'make-targets': extractMakeTargets(root),
  };
}
