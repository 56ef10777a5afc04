export { type Activity, IDLE_AFTER_DAYS, inactiveSinceMs } from './activity.ts';
export * from './app-deployment.ts';
export type { Gate, GateStatus } from './app-deployment-gates.ts';
export { isWaiting, MAX_HISTORY, selectedVersionOf } from './app-deployment-release.ts';
export * from './backup.ts';
export { cloudBackupSecretKeys } from './backup-cloud-targets.ts';
export { isSameLocation, locationOf, objectStoreUrl } from './backup-location.ts';
export { type ConditionReasons, conditionReasons, type ReasonRow, type Severity } from './condition-reasons.ts';
export { conditionSeverity } from './condition-severity.ts';
export * from './fleet-selection.ts';
export * from './fleet-upgrade.ts';
export * from './image-catalog.ts';
export {
  GROUP,
  type KindDefinition,
  MAX_NAME_LENGTH,
  type ObjectOf,
  type PrinterColumn,
  type Slug,
  slugOf,
  VERSION,
} from './kind.ts';
export { allKinds, namespacedKinds } from './kinds.ts';
export * from './order-book.ts';
export { type BackupPlace, backupSecretKeys } from './order-book-backup.ts';
export { API_KEY_SECRET_KEY, type BalancesStatus } from './order-book-balances.ts';
export { SUSPECT_READINESS_LOSSES, type SuspectNode } from './order-book-nodes.ts';
export * from './order-book-preflight.ts';
export { CA_KEY, CREDENTIALS_KEY, type Publish } from './order-book-publish.ts';
export type { RiskLimits } from './order-book-risk.ts';
export { MAX_RECORDED_SYMBOLS, type SymbolsStatus } from './order-book-symbols.ts';
export { type BookPhase, bookPhases } from './order-book-transition.ts';
export type { PodSettings, Resources, ServiceAccountSettings, ServiceSettings } from './pod-settings.ts';
export * from './releases.ts';
export { RULES, type Rule } from './schema.ts';
export type { SchemaNode } from './schema-node.ts';
export { parseScraperPeers, type ScraperPeers } from './scraper-peers.ts';
export * from './sequence-counter.ts';
export {
  AUTH_WAYS,
  type Auth,
  EXPOSURE_CONSENT,
  type Expose,
  type Exposed,
  type NetworkPolicySpec,
  type Tls,
} from './shared-fields.ts';
export type { MaintenanceWindow } from './upgrade-policy.ts';
export { MAX_HALTED_VERSIONS } from './upgrade-policy.ts';
export * from './workload-kinds.ts';
