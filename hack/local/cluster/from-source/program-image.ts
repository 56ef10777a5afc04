import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '../../../../operator/runtime/clock.ts';
import { buildTools } from '../build-tools.ts';
import { dockerBuild } from '../docker-build.ts';
import { baseImage, clusterEnv, loadImages } from '../env.ts';
import { contentDigest, emptyFolder } from '../files.ts';
import { layout } from '../layout.ts';
import { takeLock } from '../lock.ts';
import { imageId } from './engine.ts';
import { type GoProgram, goModules } from './go-programs.ts';
import { programStep } from './programs.ts';
import { imageName } from './system-images.ts';

const LOCK_WAIT_MS = 15 * 60_000;

/** Returns the reference of the image that `loadProgramImage` builds. */
export function programImage({ name, version, module }: GoProgram): string {
  return `sluice/${name}:${version}-${contentDigest(join(goModules, module)).slice(0, 12)}`;
}

/** Builds a program and its image unless they exist, loads the image into the nodes, and returns its reference. */
export async function loadProgramImage(program: GoProgram, report: (line: string) => void): Promise<string> {
  const { bin, lock } = layout();
  const ref = programImage(program);
  await buildProgramImage(ref, async (path) => {
    await buildTools([programStep(program, bin)], { path: lock, doing: `building ${program.name}`, report });
    await copyFile(join(bin, program.name), path);
  });
  report(`loading ${ref} into the nodes`);
  await loadImages([ref]);
  return ref;
}

/**
 * Builds an image that adds one binary to Sluice's base image, unless the container engine already has `ref`. `place`
 * must write the binary to the given path, or a folder with the binary and its libraries. Concurrent callers for the
 * same image wait for the first one.
 */
export async function buildProgramImage(ref: string, place: (program: string) => Promise<unknown>): Promise<void> {
  const name = imageName(ref);
  const context = join(layout().scratch, `image-${name}`);
  const lock = { path: `${context}.lock`, doing: `building ${ref}`, waitMs: LOCK_WAIT_MS, report: () => undefined };
  const release = await takeLock(systemClock, lock);
  try {
    const { env } = await clusterEnv();
    if ((await imageId(ref, env)) !== undefined) return;
    await emptyFolder(context);
    await place(join(context, name));
    const dockerfile = `FROM ${await baseImage()}\nCOPY ${name} /usr/local/bin/\nENTRYPOINT ["${name}"]\n`;
    await dockerBuild({ ref, dockerfile, context }, env);
    await emptyFolder(context);
  } finally {
    await release();
  }
}
