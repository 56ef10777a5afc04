import { imageTag } from '../inventory/image-tag.ts';
import { findOperators, operatorImage } from '../inventory/operator.ts';
import { OptionalReads } from '../inventory/optional-reads.ts';
import type { Session } from '../plugin/session.ts';

export interface ClusterVersions {
  readonly kubernetes: string;
  /** The version of an operator is the tag of its image. */
  readonly operators: readonly {
    readonly namespace: string;
    readonly version: string | undefined;
    readonly image: string;
  }[];
  readonly notChecked: readonly string[];
}

export async function readClusterVersions({ client, namespace }: Session): Promise<ClusterVersions> {
  const reads = new OptionalReads();
  const { gitVersion } = (await client.raw('GET', '/version')) as { gitVersion: string };
  const installations = (await reads.attempt('operator', findOperators(client, namespace))) ?? [];
  const operators = installations.map((installation) => {
    const image = operatorImage(installation);
    return { namespace: installation.deployment.metadata.namespace ?? '', version: imageTag(image), image };
  });
  return { kubernetes: gitVersion, operators, notChecked: reads.failures };
}
