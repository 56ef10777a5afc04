import type { ImageCatalog, PodSettings, ScraperPeers } from '@sluice/api';
import { canonicalJson, type StatefulSet } from '@sluice/runtime';
import type { PodSecurityIds } from './pod-security.ts';
import { digest } from './service.ts';

// The settings of the installation apply to the whole fleet, so a change to them must not replace any working pod. A
// template keeps those that it was built with until another change, such as an upgrade, replaces its pods anyway.

type Secrets = Readonly<NonNullable<ImageCatalog['imagePullSecrets']>>;

/** The settings of an operator installation that apply to the pods of all order books and counters. */
export interface Platform {
  readonly imagePullSecrets?: Secrets | undefined;
  readonly podSecurityIds?: PodSecurityIds | undefined;
  readonly scraperPeers?: ScraperPeers | undefined;
}

/** The options that the OrderBook and SequenceCounter controllers share. */
export interface WorkloadOptions {
  /** Who chooses the user and group IDs of the pods. Default: `fixed`. */
  readonly podSecurityIds?: PodSecurityIds;
  /** Further NetworkPolicy peers that may reach the metrics ports. */
  readonly scraperPeers?: ScraperPeers | undefined;
  /** Minimum interval in milliseconds between status updates that change only sequence numbers. Default: 10 s. */
  readonly highWaterEveryMs?: number;
  /** Namespaces in which the controller creates nothing. */
  readonly excluded?: ReadonlySet<string>;
  /** The operator's namespace, which records what each resource has issued. If unset, nothing is recorded. */
  readonly homeNamespace?: string;
  /** Whether the controller may read FleetUpgrades, which are cluster-scoped. Default: false. */
  readonly fleetUpgrades?: boolean;
}

/** The settings of the installation as one pod template has them. */
export interface TemplatePlatform {
  readonly podSecurityIds: PodSecurityIds;
  /** A digest of the installation's pull secrets. If set, the pods get all pull secrets from their ServiceAccount. */
  readonly accountSecrets: string | undefined;
}

/** Pod template annotation that holds a digest of the pod settings. */
const SETTINGS_ANNOTATION = 'sluice.dev/pod-settings';
const SECRETS_ANNOTATION = 'sluice.dev/pull-secrets';

/**
 * Returns the platform settings for a workload's pod templates. `isUnchanged` means that the image and configuration are
 * those of `live`. A workload without a ready pod gets changed settings at once, because they may be what it needs.
 */
export function templatePlatform(
  live: StatefulSet | undefined,
  settings: PodSettings | undefined,
  { imagePullSecrets = [], podSecurityIds = 'fixed' }: Platform = {},
  isUnchanged = false,
): TemplatePlatform {
  const current = { podSecurityIds, accountSecrets: secretsDigest(imagePullSecrets) };
  const keepsApplied = isUnchanged && (live?.status?.readyReplicas ?? 0) > 0;
  return (keepsApplied ? appliedPlatform(live, settings) : undefined) ?? current;
}

/** Returns the pull secrets for the pods' ServiceAccount. Pods use them only if their template lists none. */
export function accountPullSecrets(
  settings: PodSettings | undefined,
  { imagePullSecrets = [] }: Platform = {},
): Secrets {
  return imagePullSecrets.length === 0 ? [] : distinct(imagePullSecrets, settings?.imagePullSecrets);
}

export function templatePullSecrets(settings: PodSettings, { accountSecrets }: TemplatePlatform): Secrets {
  return accountSecrets === undefined ? distinct(settings.imagePullSecrets) : [];
}

/** Reports whether the StatefulSet's template was built from these pod settings. */
export function hasPodSettings(live: StatefulSet | undefined, settings: PodSettings | undefined): boolean {
  return appliedPlatform(live, settings) !== undefined;
}

/** Returns the annotations that mark a template as having these settings. */
export function settingsAnnotations(
  settings: PodSettings | undefined,
  platform: TemplatePlatform,
): Record<string, string> {
  return {
    [SETTINGS_ANNOTATION]: settingsDigest(settings, platform),
    ...(platform.accountSecrets !== undefined && { [SECRETS_ANNOTATION]: platform.accountSecrets }),
  };
}

/** Finds the platform settings that, together with `settings`, give the template's digest. */
function appliedPlatform(
  live: StatefulSet | undefined,
  settings: PodSettings | undefined,
): TemplatePlatform | undefined {
  const annotations = live?.spec?.template.metadata?.annotations ?? {};
  return (['fixed', 'platform'] as const)
    .map((podSecurityIds) => ({ podSecurityIds, accountSecrets: annotations[SECRETS_ANNOTATION] }))
    .find((platform) => settingsDigest(settings, platform) === annotations[SETTINGS_ANNOTATION]);
}

/** The digest is part of the pod template, so a change to its input format, even the empty list, replaces every pod. */
function settingsDigest(settings: PodSettings | undefined, { podSecurityIds }: TemplatePlatform): string {
  return digest(canonicalJson([settings ?? {}, [], podSecurityIds]));
}

function secretsDigest(secrets: Secrets): string | undefined {
  return secrets.length === 0 ? undefined : digest(canonicalJson(secrets));
}

function distinct(first: Secrets = [], second: Secrets = []): Secrets {
  return [...new Set([...first, ...second].map(({ name }) => name))].map((name) => ({ name }));
}
