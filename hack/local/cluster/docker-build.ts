import { run } from './command.ts';

export interface DockerBuild {
  readonly ref: string;
  /** The text of the Dockerfile. */
  readonly dockerfile: string;
  /** The folder of the build context. */
  readonly context: string;
  readonly buildArguments?: Readonly<Record<string, string>>;
}

/**
 * Builds an image whose files every user can read. `COPY` keeps the modes that the host's umask gave them, and pods do
 * not run as the owner. `COPY --chmod` would need BuildKit, which Colima and Debian's Docker lack by default.
 */
export async function dockerBuild(
  { ref, dockerfile, context, buildArguments = {} }: DockerBuild,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  await run('chmod', ['-R', 'a+rX', context]);
  const flags = Object.entries(buildArguments).flatMap(([key, value]) => ['--build-arg', `${key}=${value}`]);
  await run('docker', ['build', '--quiet', '--tag', ref, '--file', '-', ...flags, context], { env, input: dockerfile });
}
