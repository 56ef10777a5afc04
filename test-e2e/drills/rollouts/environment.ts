import { AppDeployment } from '@sluice/api';
import { eventually, type KubeObject, Pod } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { buildImages } from '../../../hack/build/images/build.ts';
import { loadImages } from '../../../hack/local/cluster/env.ts';
import { CampaignEnvironment, type CampaignEnvironmentParts } from '../../fixtures/campaign-environment.ts';

/** The apps that are rolled out. */
export const APPS = ['go-app', 'node-app'] as const;
export type App = (typeof APPS)[number];

const ROLLOUT_MS = 600_000;

/** A test fixture: the kind cluster with the operator built from this checkout, and a namespace for both apps. */
export class RolloutEnvironment extends CampaignEnvironment {
  readonly images: Readonly<Record<App, string>>;

  private constructor(parts: CampaignEnvironmentParts, images: RolloutEnvironment['images']) {
    super(parts);
    this.images = images;
  }

  static async prepare(namespace: string): Promise<RolloutEnvironment> {
    const parts = await CampaignEnvironment.parts(namespace);
    const images = await during(parts.screen, 'images of the apps', async (step) => {
      const built = await buildImages([...APPS], { report: (line) => step.update(line) });
      await loadImages(Object.values(built));
      return built;
    });
    return new RolloutEnvironment(parts, images);
  }

  /** Creates or updates an app. The app reports `spec.version` in its responses. */
  async apply(app: App, spec: { readonly version: string; readonly [field: string]: unknown }): Promise<void> {
    const container = {
      name: 'app',
      env: [{ name: 'APP_VERSION', value: spec.version }],
      resources: { requests: { cpu: '50m', memory: '64Mi' } },
    };
    const object: KubeObject & { spec: object } = {
      apiVersion: 'sluice.dev/v1alpha1',
      kind: AppDeployment.kind,
      metadata: { name: app, namespace: this.namespace },
      spec: {
        image: this.images[app],
        replicas: 3,
        ports: [{ name: 'http', containerPort: 8080 }],
        template: { spec: { containers: [container] } },
        ...spec,
      },
    };
    await this.client.apply(AppDeployment, object, { fieldManager: 'rollouts' });
  }

  /** Returns the names of an app's pods that are not terminating. */
  async livePods(app: App): Promise<string[]> {
    const labelSelector = `app.kubernetes.io/instance=${app}`;
    const { items } = await this.client.list(Pod, { namespace: this.namespace, labelSelector });
    return items
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata.name);
  }

  /** Resolves to the app when its status reflects the latest generation and satisfies `is`. */
  reaches(app: App, what: string, is: (seen: AppDeployment) => boolean): Promise<AppDeployment> {
    return eventually(`${app}: ${what}`, { limitMs: ROLLOUT_MS }, async () => {
      const seen = await this.client.get(AppDeployment, { namespace: this.namespace, name: app });
      return seen?.status?.observedGeneration === seen?.metadata.generation && seen !== undefined && is(seen) && seen;
    });
  }

  end(): Promise<void> {
    return this.clear('appd');
  }
}

/** Returns the reason of the Progressing condition. */
export function progressOf({ status }: AppDeployment): string | undefined {
  return status?.conditions?.find(({ type }) => type === 'Progressing')?.reason;
}
