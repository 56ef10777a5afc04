import type { Need, Stage } from './stages.ts';

/** For each prerequisite, what the host lacks. Every message includes its remedy. */
export type Missing = Readonly<Partial<Record<Need, readonly string[]>>>;

export interface Selection {
  readonly runnable: readonly Stage[];
  /** The stages that cannot run on this host. */
  readonly blocked: readonly Stage[];
  /** Lists each problem once, with the stages that it blocks. Empty if no stage is blocked. */
  readonly remedies: readonly string[];
}

/** Returns the operating system that `stage` needs, with the remedy, or undefined if it can run on `platform`. */
export function systemProblem({ system }: Stage, platform: NodeJS.Platform): string | undefined {
  if (platform === 'linux' || system === 'any') return undefined;
  if (platform === 'win32') return 'Linux is required: run `wsl --install`, and clone the repository inside WSL 2';
  return system === 'linux' ? `Linux is required, but this is ${platform}: use a virtual machine` : undefined;
}

/** Splits `stages` into those whose prerequisites exist and those that are blocked. */
export function selectStages(
  stages: readonly Stage[],
  missing: Missing,
  platform: NodeJS.Platform = 'linux',
): Selection {
  const problemsOf = (stage: Stage): string[] => {
    const problem = systemProblem(stage, platform);
    return problem === undefined ? (stage.needs ?? []).flatMap((need) => missing[need] ?? []) : [problem];
  };
  const blocked = stages.filter((stage) => problemsOf(stage).length > 0);
  const remedies = [...new Set(blocked.flatMap(problemsOf))].map((problem) => {
    const names = blocked.filter((stage) => problemsOf(stage).includes(problem)).map(({ name }) => name);
    return `  - ${problem}\n    Needed by: ${names.join(', ')}`;
  });
  return { runnable: stages.filter((stage) => !blocked.includes(stage)), blocked, remedies };
}

/** Whether a blocked stage fails the run. In CI, or when the user names stages, a partial run must not pass. */
export function requiresEveryStage(env: NodeJS.ProcessEnv, areStagesNamed: boolean): boolean {
  return areStagesNamed || !['', '0', 'false'].includes(env.CI?.toLowerCase() ?? '');
}

/** Returns the summary lines that name the blocked stages and how to enable them, or no lines if there are none. */
export function describeBlocked({ blocked, remedies }: Selection): string[] {
  if (blocked.length === 0) return [];
  return ['', `These stages did not run: ${blocked.map(({ name }) => name).join(', ')}. To enable them:`, ...remedies];
}

/** Returns the summary lines that name the tests that only Linux can run, or no lines if there are none. */
export function describeLinuxTests(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return ['', 'These tests did not run, because they need Linux:', ...names.map((name) => `  - ${name}`)];
}
