import { systemClock } from '../../../operator/runtime/clock.ts';
import { type ClusterEnv, environmentFor } from './environment.ts';
import { isEngineResponding } from './from-source/engine.ts';
import { clusterRelease } from './kubernetes-release.ts';
import type { Layout } from './layout.ts';
import { isImageAvailable, publishedImages } from './published-images.ts';
import type { Path, State } from './state.ts';

/**
 * Returns the engine and image source of the existing cluster, or chooses new ones. A private engine is never
 * started while the user's Docker daemon is running, because it would flush that daemon's network rules.
 */
export async function findPath(known: State | undefined, paths: Layout, report: (line: string) => void): Promise<Path> {
  const mine = known?.path.engine === 'private';
  if (mine && (await isEngineResponding(environmentFor(known.path, paths, process.env).env))) return known.path;
  const env = userEnvironment(paths);
  const docker = await isEngineResponding(env);
  const stays = mine ? !docker : docker;
  if (known !== undefined && stays) return known.path;
  if (!docker) return { engine: 'private', images: 'built' };
  report('Docker is running; checking whether the published images can be pulled');
  const [node, base] = [clusterRelease(process.env, 'pulled').nodeImage, publishedImages.base];
  const canPull = (await isImageAvailable(systemClock, node, env)) && (await isImageAvailable(systemClock, base, env));
  return { engine: 'running', images: canPull ? 'pulled' : 'built' };
}

/**
 * Returns the environment without the settings of `make kind-env`, so that docker connects to the user's own daemon.
 */
function userEnvironment(paths: Layout): NodeJS.ProcessEnv {
  const env = environmentFor({ engine: 'running', images: 'pulled' }, paths, process.env).env;
  if (env.DOCKER_HOST === `unix://${paths.engineSocket}`) delete env.DOCKER_HOST;
  if (env.DOCKER_CONFIG === paths.engineClient) delete env.DOCKER_CONFIG;
  return env;
}

/** Returns the environment that reaches the container engine of `path`. */
export function accessFor(path: Path, paths: Layout): ClusterEnv {
  return environmentFor(path, paths, path.engine === 'private' ? process.env : userEnvironment(paths));
}
