/** The `kubectl sluice convert` subcommand. */

import { AppDeployment } from '@sluice/api';
import { HorizontalPodAutoscaler } from '@sluice/runtime';
import { Option } from 'commander';
import { parseManifests } from '../manifests/manifest-files.ts';
import { readInputs } from '../manifests/read-inputs.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { getNamed } from '../plugin/references.ts';
import type { Invocation, Session } from '../plugin/session.ts';
import { listRevisions } from '../rollout/execute.ts';
import type { ConvertOptions } from './convert.ts';
import { type ConvertResult, convertAll } from './convert-all.ts';
import { inputsOf } from './inputs.ts';
import { listIfAllowed, readNamespace } from './sources.ts';
import { convertToDeployment } from './to-deployment.ts';

/** Exit code for a Deployment with settings that an AppDeployment does not support. */
const EXIT_UNSUPPORTED = 4;

interface Flags extends ConvertOptions {
  readonly filename?: readonly string[];
  readonly to: string;
}

export function addConvertCommand({ program, localAction }: Plugin): void {
  const command = program
    .command('convert')
    .description(
      'Print the AppDeployment that replaces a Deployment and its Service, or the reverse, and report the differences.',
    )
    .argument('[deployment]', 'name of the Deployment; with --filename, the default is every Deployment in the input')
    .option(
      '-f, --filename <path>',
      'read a file, a directory or standard input (-) instead of the cluster; may be repeated',
      (path: string, earlier: readonly string[] = []) => [...earlier, path],
    )
    .option('--name <name>', 'name of the AppDeployment (default: the name of the Service)')
    .option('--container <name>', 'container whose image becomes spec.image (default: the main container)')
    .addOption(
      new Option(
        '--to <kind>',
        'kind to convert to; with "deployment", the argument names an AppDeployment in the cluster',
      )
        .choices(['appdeployment', 'deployment'])
        .default('appdeployment'),
    )
    .addHelpText(
      'after',
      `\nChanges nothing in the cluster. Exits with 0 after a conversion, even with warnings, with 1 if the input cannot be read,\nand with ${EXIT_UNSUPPORTED} if a Deployment has a setting that is not supported. The other Deployments are still printed.`,
    );
  command.action(
    localAction(async (invocation, argument: string | undefined, { to, ...flags }: Flags) => {
      const isReverse = to === 'deployment';
      if (isReverse && (argument === undefined || (flags.filename ?? flags.name ?? flags.container) !== undefined)) {
        command.error(
          'error: --to deployment needs the name of an AppDeployment, and takes no --filename, --name or --container',
        );
      }
      if (argument === undefined && flags.filename === undefined) {
        command.error('error: specify the name of a Deployment or --filename');
      }
      if (flags.filename !== undefined && invocation.flags.context !== undefined) {
        command.error('error: --context cannot be used with --filename, which does not read from a cluster');
      }
      const { yaml, refused, report } = await (isReverse
        ? invocation.withSession((session) => convertBack(session, argument ?? ''))
        : convert(invocation, argument?.replace(/^deploy(ments?)?(\.apps)?\//, ''), flags));
      invocation.writeDocument(yaml ?? '');
      invocation.progress(report);
      return refused.length > 0 ? EXIT_UNSUPPORTED : 0;
    }),
  );
}

async function convert(
  { flags, withSession }: Invocation,
  deployment: string | undefined,
  { filename, ...options }: Omit<Flags, 'to'>,
): Promise<ConvertResult> {
  const request = { ...options, deployment, namespace: flags.namespace };
  if (filename !== undefined) return convertAll(await readInputs(filename, parseManifests), request);
  return withSession(async (session) => {
    return convertAll(await readNamespace(session), { ...request, namespace: session.namespace });
  });
}

async function convertBack(session: Session, name: string): Promise<ReturnType<typeof convertToDeployment>> {
  const app = await getNamed(session, AppDeployment, name);
  const { autoscalers } = inputsOf(await listIfAllowed(session, HorizontalPodAutoscaler));
  return convertToDeployment(app, await listRevisions(session.client, app), autoscalers);
}
