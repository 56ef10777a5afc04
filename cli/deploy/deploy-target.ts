import { DeployError } from '../errors.ts';

/** The values requested on the command line. */
export interface Request {
  readonly version?: string | undefined;
  readonly replicas?: number | undefined;
  /** Allows a version lower than the running one. */
  readonly downgrade?: boolean | undefined;
}

/** The fields of an AppDeployment that may have been changed since it was deployed. */
export interface Size {
  readonly version: string;
  readonly replicas: number;
}

export interface Target extends Size {
  /** One-sentence notices about behavior that the user might not expect. */
  readonly notes: readonly string[];
}

/**
 * Determines the version and replica count to deploy. A value that is not requested keeps its current setting, and the
 * manifest only supplies defaults for the first deployment. Redeploying therefore does not revert a rollout or a
 * scaling change. Throws a DeployError for a lower version unless `downgrade` is set.
 */
export function deployTarget(name: string, manifest: Size, running: Size | undefined, request: Request): Target {
  if (running === undefined) {
    const replicas = request.replicas ?? manifest.replicas;
    return { version: request.version ?? manifest.version, replicas, notes: [] };
  }
  const version = request.version ?? running.version;
  const replicas = request.replicas ?? running.replicas;
  if (isLower(version, running.version) && request.downgrade !== true) {
    const message = `version ${version} of ${name} is lower than the running version ${running.version}. Pass --downgrade to deploy it`;
    throw new DeployError(message);
  }
  const notes: string[] = [];
  if (request.version === undefined) notes.push(`${name} stays at version ${version}. Pass --version to change it`);
  if (version !== running.version) notes.push(`${name} will change from version ${running.version} to ${version}`);
  if (replicas !== running.replicas)
    notes.push(`${name} will be scaled from ${running.replicas} to ${replicas} replicas`);
  else if (request.replicas === undefined && replicas !== manifest.replicas) {
    notes.push(
      `${name} keeps its ${replicas} replicas, although its app.yaml specifies ${manifest.replicas}. Pass --replicas to scale it`,
    );
  }
  return { version, replicas, notes };
}

/**
 * Returns the version to request for a user's app. Its manifest is under the user's control, so a version that was
 * changed there is deployed, unless that would be an unrequested downgrade.
 */
export function requestedVersion(
  inManifest: string | undefined,
  running: string | undefined,
  { version, downgrade }: Request,
): string | undefined {
  if (version !== undefined || inManifest === undefined) return version;
  return running !== undefined && isLower(inManifest, running) && downgrade !== true ? undefined : inManifest;
}

/** Reports whether `a` precedes `b` in semantic version order. Returns false if either is not a semantic version. */
function isLower(a: string, b: string): boolean {
  const [left, right] = [parse(a), parse(b)];
  if (left === undefined || right === undefined) return false;
  const order = left.core.localeCompare(right.core, 'en', { numeric: true });
  if (order !== 0) return order < 0;
  // A pre-release precedes its release (semver.org, item 11). Two pre-releases of the same version are not compared.
  return left.isPreRelease && !right.isPreRelease;
}

function parse(version: string): { core: string; isPreRelease: boolean } | undefined {
  const [, core, preRelease] = /^v?(\d+\.\d+\.\d+)(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$/.exec(version) ?? [];
  return core === undefined ? undefined : { core, isPreRelease: preRelease !== undefined };
}
