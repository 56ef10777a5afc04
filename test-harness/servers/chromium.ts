import { globSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { type Browser, chromium } from 'playwright-core';
import { attempt, run } from '../../hack/local/cluster/command.ts';
import { exists, putInPlace } from '../../hack/local/cluster/files.ts';
import { findDebianMirror, unpack } from '../../hack/local/cluster/from-source/debian.ts';
import { findHostBrowser, notInstalled } from '../../hack/local/cluster/host-programs.ts';
import { layout } from '../../hack/local/cluster/layout.ts';

const PACKAGES = ['chromium-headless-shell', 'fonts-inter'];
const FONT_CONFIG = `<fontconfig>
  <dir prefix="relative">usr/share/fonts</dir>
  <dir>/usr/share/fonts</dir>
  <cachedir prefix="xdg">fontconfig</cachedir>
</fontconfig>
`;

interface Installation {
  readonly executablePath: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Starts a headless browser: `SLUICE_CHROMIUM`, else one on the PATH, else a cached copy of Debian's Chromium. */
export async function launchChromium(): Promise<Browser> {
  const installed = findHostBrowser();
  const installation = installed ? { executablePath: installed } : await debianChromium();
  return chromium.launch({ ...installation, args: ['--disable-gpu', '--disable-quic'] });
}

async function debianChromium(): Promise<Installation> {
  if (findDebianMirror() === undefined) throw notInstalled('chromium', 'chromium');
  const folder = join(layout().root, 'chromium');
  // A cached copy stops working when the host loses a library that it had at the time of the download.
  if (!(await starts(installationIn(folder)))) await download(folder);
  return installationIn(folder);
}

function installationIn(folder: string): Installation {
  const libraries = globSync(['{usr/,}lib/*-linux-gnu', 'usr/lib/*-linux-gnu/pulseaudio'], { cwd: folder });
  return {
    executablePath: join(folder, 'usr/lib/chromium/chromium-headless-shell'),
    env: {
      ...process.env,
      LD_LIBRARY_PATH: libraries.map((path) => join(folder, path)).join(delimiter),
      FONTCONFIG_FILE: join(folder, 'fonts.conf'),
    },
  };
}

async function starts({ executablePath, env }: Installation): Promise<boolean> {
  return (await exists(executablePath)) && (await attempt(executablePath, ['--version'], { env })).code === 0;
}

/**
 * Unpacks Chromium and the libraries that the host lacks into `folder`. Installing them instead would require root, and
 * would hold the dpkg lock while other tests install their servers.
 */
async function download(folder: string): Promise<void> {
  await mkdir(layout().root, { recursive: true });
  const scratch = await mkdtemp(`${folder}-`);
  const context = { log: `${folder}.log`, signal: new AbortController().signal };
  const settings = [
    `Dir::State::lists=${scratch}/lists`,
    `Dir::Cache=${scratch}`,
    'Debug::NoLocking=true',
    'Acquire::Languages=none',
    'Acquire::Retries=3',
    'APT::Sandbox::User=root',
  ].flatMap((setting) => ['-o', setting]);
  console.error(`Downloading Chromium to ${folder} (log: ${context.log})`);
  try {
    for (const name of ['lists', 'archives']) await mkdir(join(scratch, name, 'partial'), { recursive: true });
    // An unreachable apt source does not matter if the packages come from another one.
    await attempt('apt-get', [...settings, 'update'], context);
    const install = ['install', '--download-only', '--reinstall', '--no-install-recommends', '--yes', ...PACKAGES];
    // apt reports unmet dependencies while another test is in the middle of installing a package.
    await eventually('the download of Chromium', { limitMs: 180_000, everyMs: 5_000 }, () =>
      run('apt-get', [...settings, ...install], context).then(() => true),
    );
    const unpacked = join(scratch, 'unpacked');
    await unpack(globSync(join(scratch, 'archives/*.deb')), unpacked, context);
    await writeFile(join(unpacked, 'fonts.conf'), FONT_CONFIG);
    await putInPlace(unpacked, folder);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}
