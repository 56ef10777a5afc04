import * as contract from '@sluice/contract';
import type { Commands } from '../compare/commands.ts';
import { sortedSet } from './sorted.ts';
import { captures, type Source } from './sources.ts';

/** Every variable that backs a flag, that the operator passes to a pod, or that a program reads directly. */
export function extractEnvironment(sources: readonly Source[], commands: Commands): string[] {
  const ofFlags = Object.values(commands).flatMap((inputs) => Object.values(inputs).flatMap(({ env }) => env ?? []));
  const ofPods = Object.entries(contract).flatMap(([name, table]) =>
    /variables$/i.test(name) ? Object.values(table as Record<string, string>) : [],
  );
  return sortedSet([...ofFlags, ...ofPods, ...sources.flatMap(({ text }) => parseEnvironmentReads(text))]);
}

/** Finds `env.NAME` and `{ NAME } = env` in TypeScript, and calls such as `os.Getenv("NAME")` in Go. */
function parseEnvironmentReads(text: string): string[] {
  const destructured = captures(text, /\{([^{}]*)\} = (?:process\.)?env\b/g);
  return [
    ...captures(text, /\benv\.([A-Z][A-Z0-9_]+)\b/g),
    ...destructured.flatMap((names) => captures(names, /\b([A-Z][A-Z0-9_]+)\b/g)),
    ...captures(text, /[eE]nv(?:ironment)?\("([A-Z][A-Z0-9_]+)"/g),
  ];
}
