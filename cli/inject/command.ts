/** The commands `inject`, `uninject` and `inject-policy`. */
import { parseImageCatalog } from '@sluice/api';
import { drainPolicy, type PolicyVersion, policyVersions } from '@sluice/drain';
import { ConfigMap } from '@sluice/runtime';
import { InvalidArgumentError, Option } from 'commander';
import { findOperators } from '../inventory/operator.ts';
import { formatManifest, parseDocuments } from '../manifests/manifest-files.ts';
import { readInputs } from '../manifests/read-inputs.ts';
import { messageOf } from '../plugin/errors.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { Invocation, Session } from '../plugin/session.ts';
import { type Edit, injecting, rewriteDocuments, uninjecting } from './rewrite.ts';

interface Flags {
  readonly filename: readonly string[];
  readonly image?: string;
  readonly apiVersion?: PolicyVersion;
}

export function addInjectCommands({ program, localAction }: Plugin): void {
  program
    .command('inject')
    .description(
      'Print manifests with the drain agent added to each Deployment, StatefulSet, DaemonSet and Argo Rollout.',
    )
    .addOption(filenameOption())
    .addOption(imageOption())
    .addHelpText(
      'after',
      '\nChanges nothing in the cluster. Prints no manifest and exits with 1 if an annotated workload cannot have the agent.',
    )
    .action(
      localAction(async (invocation, { filename, image }: Flags) => {
        await printRewritten(invocation, filename, injecting(image ?? (await catalogImage(invocation))));
      }),
    );
  program
    .command('uninject')
    .description('Print manifests without the drain agent and its annotations.')
    .addOption(filenameOption())
    .action(localAction((invocation, { filename }: Flags) => printRewritten(invocation, filename, uninjecting)));
  program
    .command('inject-policy')
    .description('Print the admission policy that adds the drain agent to pods with the annotation sluice.dev/drain.')
    .addOption(imageOption())
    .addOption(
      new Option(
        '--api-version <version>',
        'version of the MutatingAdmissionPolicy API (default: the one that the cluster serves)',
      ).choices(policyVersions),
    )
    .action(
      localAction(async (invocation, { image, apiVersion }: Flags) => {
        const objects = drainPolicy(
          image ?? (await catalogImage(invocation)),
          apiVersion ?? (await invocation.withSession(servedVersion)),
        );
        invocation.writeDocument(objects.map(formatManifest).join(''));
      }),
    );
}

function filenameOption(): Option {
  return new Option('-f, --filename <path>', 'file, directory or standard input (-) to read; may be repeated')
    .argParser((path: string, earlier: readonly string[] = []) => [...earlier, path])
    .makeOptionMandatory();
}

function imageOption(): Option {
  return new Option(
    '--image <image>',
    "image of the drain agent (default: the one in the operator's image catalog)",
  ).argParser((image) => {
    if (/^[A-Za-z0-9][A-Za-z0-9._:/@-]{0,511}$/.test(image)) return image;
    throw new InvalidArgumentError('It must be an image reference, such as registry.example/sluice/drain:1.0.0.');
  });
}

async function printRewritten(
  { writeDocument, progress, warn }: Invocation,
  paths: readonly string[],
  edit: Edit,
): Promise<void> {
  const { yaml, report } = rewriteDocuments(await readInputs(paths, parseDocuments), edit);
  writeDocument(yaml);
  if (report.length > 0) progress(report.join('\n'));
  else warn('the input contains no Deployment, StatefulSet, DaemonSet or Argo Rollout');
}

async function catalogImage({ withSession, warn }: Invocation): Promise<string> {
  try {
    return await withSession(async ({ client, namespace }) => {
      const { metadata, spec } = (await findOperators(client, namespace))[0]?.deployment ?? {};
      // kustomize appends a hash to the name of the ConfigMap.
      const name = spec?.template.spec?.volumes?.find((volume) => volume.name === 'catalog')?.configMap?.name ?? '';
      const catalog = await client.get(ConfigMap, { namespace: metadata?.namespace ?? '', name });
      const { drain, imagePullSecrets = [] } = parseImageCatalog(catalog?.data?.['catalog.yaml'] ?? '');
      const secrets = imagePullSecrets.map((secret) => secret.name).join(', ');
      // They are not added, because the first pull secret of a pod replaces those of its ServiceAccount.
      if (secrets !== '')
        warn(`${drain} needs the pull secret ${secrets}. Add it to the pods or to their ServiceAccount`);
      return drain;
    });
  } catch (error) {
    throw new Error(
      `cannot read the drain agent's image from the operator (${messageOf(error)}). Specify it with --image`,
    );
  }
}

async function servedVersion({ client }: Session): Promise<PolicyVersion> {
  const group = '/apis/admissionregistration.k8s.io';
  const { versions } = (await client.raw('GET', group)) as { versions: { version: string }[] };
  for (const version of policyVersions.filter((one) => versions.some((served) => served.version === one))) {
    const { resources } = (await client.raw('GET', `${group}/${version}`)) as { resources: { kind: string }[] };
    if (resources.some(({ kind }) => kind === 'MutatingAdmissionPolicy')) return version;
  }
  throw new Error(
    'this cluster does not serve MutatingAdmissionPolicy, which Kubernetes enables from version 1.36. Use "kubectl sluice inject" instead',
  );
}
