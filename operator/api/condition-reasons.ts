/**
 * How a condition bears on the health of its resource.
 *
 * - `ok`: the desired state.
 * - `info`: a state that the user chose, or work in progress.
 * - `unavailable`: pods, a leader or a route are missing, which is expected only during startup or a rollout.
 * - `warning`: a failure or a risk that needs attention.
 */
export type Severity = 'ok' | 'info' | 'unavailable' | 'warning';

/** A reason, the status that the condition has with it, what it means, and its severity. */
export type ReasonRow = readonly [
  reason: string,
  status: 'True' | 'False' | 'Unknown',
  meaning: string,
  severity: Severity,
];

/** The reasons of one condition type. */
export interface ConditionReasons {
  readonly type: string;
  readonly kinds: readonly string[];
  /** A note for the reference page about reasons beyond those listed, such as reasons copied from the kubelet. */
  readonly note?: string;
  readonly reasons: readonly ReasonRow[];
}

const APP = 'AppDeployment';
const COUNTER = 'SequenceCounter';
const BOOK = 'OrderBook';
const FLEET = 'FleetUpgrade';

/** Every condition type and reason. A test compares this table with the reasons in the controllers' source. */
export const conditionReasons: readonly ConditionReasons[] = [
  {
    type: 'Accepted',
    kinds: [APP, COUNTER, BOOK],
    reasons: [
      ['Valid', 'True', 'The operator applies the spec.', 'ok'],
      ['NameTaken', 'False', 'Another object has a name that the resource needs.', 'warning'],
      ['NamespaceExcluded', 'False', 'The operator is configured to skip this namespace.', 'warning'],
      ['NamespaceTerminating', 'False', 'The namespace is being deleted.', 'warning'],
      ['Forbidden', 'False', 'A quota is exhausted, or the operator lacks a permission.', 'warning'],
      ['InvalidTemplate', 'False', 'The API server rejected the pod template.', 'warning'],
      ['Rejected', 'False', 'The API server or a webhook rejected another child object.', 'warning'],
      ['FieldContested', 'False', 'Another writer keeps reverting a field of a child object.', 'warning'],
      ['SpecTooDeep', 'False', 'The object is nested too deeply for the operator to read.', 'warning'],
      ['SpecTooLarge', 'False', 'The object is too large for the operator to read.', 'warning'],
      ['ReconcileFailed', 'Unknown', 'The operator hit a bug, and leaves running pods unchanged.', 'warning'],
      [
        'UnsupportedTemplate',
        'False',
        'AppDeployment: the pod template uses a field that Sluice does not support.',
        'warning',
      ],
      [
        'InvalidStrategy',
        'False',
        'AppDeployment: a canary weight or an analysis metric cannot be honored.',
        'warning',
      ],
      ['UnsupportedRevision', 'False', 'AppDeployment: a ReplicaSet has an unsupported selector.', 'warning'],
      ['ConfigMapNotFound', 'False', 'AppDeployment: a ConfigMap in `spec.configMaps` does not exist.', 'warning'],
      [
        'ConfigMapNotUsed',
        'False',
        'AppDeployment: the template does not refer to a ConfigMap in `spec.configMaps`.',
        'warning',
      ],
      ['PortRequired', 'False', 'AppDeployment: `spec.expose` is set, but `spec.ports` is empty.', 'warning'],
      ['UnknownVersion', 'False', 'The image catalog has no entry for the version or channel.', 'warning'],
      ['UnsupportedVersion', 'False', 'The version is older than the release before the operator’s.', 'warning'],
      ['AuthenticationRequired', 'False', '`spec.auth` is missing.', 'warning'],
      [
        'NetworkPolicyModeRequired',
        'False',
        'The pods run without a NetworkPolicy. Set `spec.networkPolicy.mode`.',
        'warning',
      ],
      [
        'LedgerInOtherStore',
        'False',
        'SequenceCounter: a `Gapless` counter found its retained ledger in another store.',
        'warning',
      ],
      [
        'DefinitionChanged',
        'False',
        'SequenceCounter: a cycle or the `parts` of a family differ from those of the retained ledger.',
        'warning',
      ],
      ['InvalidFormat', 'False', 'SequenceCounter: the `format` of a family names a part that it lacks.', 'warning'],
      ['InvalidLimit', 'False', 'OrderBook: a risk limit is invalid for its symbol.', 'warning'],
      ['SymbolChanged', 'False', 'OrderBook: a tick or lot size differs from the one in effect.', 'warning'],
      ['InvalidBalances', 'False', 'OrderBook: an asset or a fee does not fit its symbol.', 'warning'],
      [
        'ConversionRequired',
        'False',
        'OrderBook: the spec needs the replicated log. Set `spec.journal.type: Replicated`.',
        'warning',
      ],
      [
        'ConversionExceedsQuota',
        'False',
        'OrderBook: a ResourceQuota has no room for the Raft sidecar. The file journal keeps running.',
        'warning',
      ],
      ['TooLarge', 'False', 'OrderBook: the symbols and accounts do not fit into a ConfigMap.', 'warning'],
      ['InvalidSchedule', 'False', 'OrderBook: `spec.backup.schedule` never fires.', 'warning'],
      [
        'BackupTargetInUse',
        'False',
        'OrderBook: `spec.backup` leaves a target that a standby follows or a restore reads.',
        'warning',
      ],
      ['InvalidTimeZone', 'False', 'A maintenance window has an unknown time zone.', 'warning'],
      ['AddressesRequired', 'False', 'OrderBook: `spec.publish` has no `addresses`.', 'warning'],
      ['ConsentRequired', 'False', 'OrderBook: a broker Secret must use the required key names.', 'warning'],
      [
        'PlaintextNotAllowed',
        'False',
        'OrderBook: a broker address has no TLS, and `allowPlaintext` is not set.',
        'warning',
      ],
      ['NoBackupPlace', 'False', 'OrderBook: the backup target to restore from is unknown.', 'warning'],
      ['VolumeInUse', 'False', 'OrderBook: a restore found the volumes of an earlier order book.', 'warning'],
    ],
  },
  {
    type: 'Ready',
    kinds: [APP],
    reasons: [
      ['AllRevisionsServed', 'True', 'Enough pods are ready.', 'ok'],
      ['TooFewReady', 'False', 'Too few pods are ready.', 'unavailable'],
      ['NotAccepted', 'False', 'The spec is not accepted.', 'warning'],
      ['NotExposed', 'False', 'The `Exposed` condition is not `True`.', 'unavailable'],
      ['ServiceNotAdopted', 'False', 'The Service to adopt still routes to its previous pods.', 'info'],
      ['Deleting', 'False', 'The resource is being deleted, and its pods are draining.', 'info'],
    ],
  },
  {
    type: 'Progressing',
    kinds: [APP],
    note: 'The message of `RolloutAborted` names the cause: `Requested`, `AnalysisFailed`, `GateFailed`, `PodsCrash` or `ProgressDeadlineExceeded`.',
    reasons: [
      ['RolloutComplete', 'True', 'All pods run the requested version.', 'ok'],
      ['RollingOut', 'True', 'Pods are being replaced.', 'info'],
      ['WaitingForPods', 'True', 'Pods of the requested version are not ready yet.', 'info'],
      ['GateRunning', 'True', 'The rollout is waiting for a release gate.', 'info'],
      ['StepInProgress', 'True', 'A rollout step is waiting for its duration, analysis or promotion.', 'info'],
      ['Draining', 'True', 'Old pods still have open connections.', 'info'],
      ['Paused', 'Unknown', 'The rollout is paused.', 'info'],
      ['NotAccepted', 'False', 'The spec is not accepted, so its version is not rolled out.', 'warning'],
      ['RolloutAborted', 'False', 'The rollout was aborted.', 'warning'],
      ['ReplicaFailure', 'False', 'A quota, LimitRange or webhook rejected the pods.', 'warning'],
      [
        'ProgressDeadlineExceeded',
        'False',
        'New pods did not become ready within `progressDeadlineSeconds`.',
        'warning',
      ],
    ],
  },
  {
    type: 'Reconciling',
    kinds: [APP],
    reasons: [
      ['RollingOut', 'True', 'Pods are being replaced.', 'info'],
      ['WaitingForPods', 'True', 'Pods of the requested version are not ready yet.', 'info'],
      ['GateRunning', 'True', 'The rollout is waiting for a release gate.', 'info'],
      ['StepInProgress', 'True', 'A rollout step is waiting.', 'info'],
      ['Paused', 'True', 'The rollout is paused before its completion.', 'info'],
    ],
  },
  {
    type: 'Stalled',
    kinds: [APP],
    reasons: [
      ['NotAccepted', 'True', 'The spec is not accepted.', 'warning'],
      ['ReconcileFailed', 'True', 'The operator hit a bug.', 'warning'],
      ['RolloutAborted', 'True', 'The rollout was aborted.', 'warning'],
      ['ReplicaFailure', 'True', 'A quota, LimitRange or webhook rejected the pods.', 'warning'],
      [
        'ProgressDeadlineExceeded',
        'True',
        'New pods did not become ready within `progressDeadlineSeconds`.',
        'warning',
      ],
    ],
  },
  {
    type: 'Reconciling',
    kinds: [COUNTER, BOOK, 'Backup', FLEET],
    note: 'Every other reason of `Ready=False` that does not set `Stalled` also appears, except `Hibernated`, `Standby`, `Demoted` and `Expired`.',
    reasons: [
      ['Progressing', 'True', 'Some pods are not ready, or run an earlier spec.', 'info'],
      ['InProgress', 'True', 'Backup: the snapshot has not been taken yet.', 'info'],
    ],
  },
  {
    type: 'Stalled',
    kinds: [COUNTER, BOOK, 'Backup', FLEET],
    note: 'While `Accepted` is not `True` or `LedgerRegressed` is `True`, `Stalled` has the same reason.',
    reasons: [
      ['PodRejected', 'True', 'OrderBook: a quota, webhook or Pod Security admission rejected a pod.', 'warning'],
      ['DataLost', 'True', 'OrderBook: the volumes lack acknowledged commands.', 'warning'],
      ['QuorumLost', 'True', 'OrderBook: at least half of the voting members lost their volumes.', 'warning'],
      ['RestoreUnverified', 'True', 'OrderBook: restored from a cluster backup, and may lack later orders.', 'warning'],
      ['Fenced', 'True', 'OrderBook: a promoted standby has replaced it.', 'warning'],
      ['FenceMissing', 'True', 'OrderBook: it was fenced, and the fence is no longer in the backup target.', 'warning'],
      ['EarlierHistory', 'True', 'OrderBook: its name has a history that it would not continue.', 'warning'],
      ['HistoryLost', 'True', 'OrderBook: it has seen a standby, and the target has lost its history.', 'warning'],
      ['AlreadyPromoted', 'True', 'OrderBook: another standby was promoted first.', 'warning'],
      ['BackupFails', 'True', 'Backup: the backup pod reports the error in the message.', 'warning'],
      ['Halted', 'True', 'FleetUpgrade: an upgraded resource stayed unhealthy.', 'warning'],
    ],
  },
  {
    type: 'DrainLimited',
    kinds: [APP],
    reasons: [['ProxyExitsEarly', 'True', 'An injected Istio proxy exits before the drain deadline.', 'warning']],
  },
  {
    type: 'Exposed',
    kinds: [APP, COUNTER, BOOK],
    note: 'If the Gateway gives its own reason for rejecting the route, that reason is used.',
    reasons: [
      ['Routed', 'True', 'The Gateway accepted the HTTPRoute.', 'ok'],
      ['IngressMade', 'True', 'The Ingress has an address.', 'ok'],
      [
        'WaitingForAddress',
        'Unknown',
        'No Ingress controller has published an address. `Ready` is not affected.',
        'info',
      ],
      ['WaitingForGateway', 'Unknown', 'The Gateway has not reported on the HTTPRoute yet.', 'info'],
      ['RouteRejected', 'False', 'The Gateway rejected the HTTPRoute.', 'warning'],
      ['NoGatewayAPI', 'False', 'The Gateway API is not installed.', 'warning'],
      ['HostTaken', 'False', 'Another resource claimed the host and path first.', 'warning'],
    ],
  },
  {
    type: 'Authenticated',
    kinds: [COUNTER, BOOK],
    reasons: [
      ['JWT', 'True', 'Clients must present a token.', 'ok'],
      ['AnonymousAllowed', 'False', '`spec.auth.allowAnonymous` is set.', 'info'],
      ['AuthenticationRequired', 'False', '`spec.auth` is missing.', 'warning'],
    ],
  },
  {
    type: 'Isolated',
    kinds: [COUNTER, BOOK],
    reasons: [
      ['Managed', 'True', 'The NetworkPolicy exists.', 'ok'],
      ['NotMade', 'Unknown', 'The NetworkPolicy will be created when the spec is accepted.', 'info'],
      ['Disabled', 'False', '`spec.networkPolicy.mode` is `Disabled`.', 'info'],
    ],
  },
  {
    type: 'Ready',
    kinds: [COUNTER],
    note: 'While `Accepted` is `False` or `LedgerRegressed` is `True`, `Ready` is `False` with the same reason.',
    reasons: [
      ['AllReplicasReady', 'True', 'All replicas issue numbers.', 'ok'],
      ['ScaledToZero', 'True', '`spec.replicas` is 0.', 'ok'],
      ['Progressing', 'False', 'Some replicas are not ready, or run an earlier spec.', 'unavailable'],
      ['LedgerPending', 'False', 'The ledger has not been created in its store yet.', 'unavailable'],
      ['StoreUnavailable', 'False', 'A replica cannot use the external store that the counter needs.', 'unavailable'],
      ['Exhausted', 'False', 'Every counter has reached its `max`.', 'unavailable'],
      ['NoHolder', 'False', 'No replica holds the ledger.', 'unavailable'],
      ['NotExposed', 'False', 'The `Exposed` condition is not `True`.', 'unavailable'],
    ],
  },
  {
    type: 'LedgerRegressed',
    kinds: [COUNTER],
    reasons: [
      ['LedgerConsistent', 'False', 'The ledger is at or above every known high-water mark.', 'ok'],
      ['LedgerMissing', 'True', 'The ledger was deleted, or was not restored.', 'warning'],
      ['LedgerReplaced', 'True', 'The ledger has another UID than the one in the status.', 'warning'],
      [
        'LedgerBehind',
        'True',
        'The ledger was rolled back, or lacks the numbers of an earlier counter with its name.',
        'warning',
      ],
      [
        'LedgerUnreachable',
        'True',
        '`spec.store` was changed, but no replica can use the store that holds the ledger.',
        'warning',
      ],
      ['LedgerUnreadable', 'True', 'The ledger Lease has no valid high-water marks.', 'warning'],
      [
        'LedgerUnverified',
        'True',
        'The ledger is a restored copy, or was retained while its counter was stopped.',
        'warning',
      ],
    ],
  },
  {
    type: 'LedgerPlaced',
    kinds: [COUNTER],
    reasons: [
      ['InPlace', 'True', 'The ledger is in the store that the spec names.', 'ok'],
      ['Moving', 'False', 'The ledger is being migrated.', 'info'],
      ['StoreUnusable', 'False', 'A replica cannot use the external store.', 'warning'],
      ['Rehearsing', 'False', 'The replicas are testing the store in a dry run.', 'info'],
      ['Rehearsed', 'False', 'All replicas can use the store. Remove `store.rehearse` to migrate.', 'info'],
      ['NotRehearsed', 'False', 'A dry run is possible only while the ledger is in its Lease.', 'warning'],
    ],
  },
  {
    type: 'Ready',
    kinds: [BOOK],
    note: 'While `Accepted` is `False`, `Ready` is `False` with the same reason. Kubelet reasons such as `ImagePullBackOff` also appear.',
    reasons: [
      ['LeaderServes', 'True', 'All members are ready, and the leader accepts orders.', 'ok'],
      ['Progressing', 'False', 'Some members are not ready, or run an earlier spec.', 'unavailable'],
      ['NoLeader', 'False', 'No ready member has reported that it leads.', 'unavailable'],
      ['NotExposed', 'False', 'The leader accepts orders, but the `Exposed` condition is not `True`.', 'unavailable'],
      ['Hibernated', 'False', 'The pods are stopped because the order book is idle.', 'info'],
      ['VolumeFull', 'False', 'The leader rejects orders, because its volume is full.', 'warning'],
      ['MemberFails', 'False', 'A container exited with the error in the message.', 'warning'],
      ['MemberWaits', 'False', 'A container cannot start.', 'warning'],
      ['Unschedulable', 'False', 'No node can run a member.', 'warning'],
      ['PodRejected', 'False', 'A quota, webhook or Pod Security admission rejected a pod.', 'warning'],
      [
        'CheckingFence',
        'False',
        'The order book waits for the backup pod to check that no standby replaced it.',
        'unavailable',
      ],
      ['Pausing', 'False', 'The order book rejects commands before a restore in place or a demotion.', 'info'],
      ['Demoted', 'False', 'The backups hold the last command, and the standby may be promoted.', 'info'],
      ['DeletingVolumes', 'False', 'The members are stopped, and their data will come from backups.', 'info'],
      ['Standby', 'False', 'The order book follows the backups of its primary.', 'info'],
      ['StandbyStale', 'False', 'The newest state of the standby is more than 5 minutes old.', 'warning'],
      [
        'StandbyUnconfirmed',
        'False',
        'The primary has not acknowledged the standby, so a promotion may not stop it.',
        'warning',
      ],
      ['StandbyFails', 'False', 'The standby cannot read the backups, or could not fence them.', 'warning'],
      ['Promoting', 'False', 'The standby is fencing its primary and restoring the last commands.', 'info'],
      ['AlreadyPromoted', 'False', 'Another standby was promoted from the same backups.', 'warning'],
      ['Fenced', 'False', 'A promoted standby has replaced the order book, which rejects all commands.', 'warning'],
      [
        'FenceMissing',
        'False',
        'The order book stays fenced, although the fence was deleted or has expired.',
        'warning',
      ],
      [
        'EarlierHistory',
        'False',
        'A new order book has found another history of its name in the backup target.',
        'warning',
      ],
      [
        'HistoryLost',
        'False',
        'The order book has seen a standby, and the backup target has lost its history.',
        'warning',
      ],
      ['DataLost', 'False', 'The volumes lack acknowledged commands.', 'warning'],
      ['QuorumLost', 'False', 'At least half of the voting members lost their volumes.', 'warning'],
      [
        'RestoreUnverified',
        'False',
        'The order book was restored from a cluster backup, and may lack later orders.',
        'warning',
      ],
      [
        'DataLossAccepted',
        'False',
        'A user accepted the loss, and the members are starting a new timeline.',
        'warning',
      ],
    ],
  },
  {
    type: 'Degraded',
    kinds: [COUNTER, BOOK],
    reasons: [
      ['PersistentError', 'True', 'A pod has had an error for at least 15 seconds. The message quotes it.', 'warning'],
    ],
  },
  {
    type: 'Transitioning',
    kinds: [BOOK],
    reasons: [
      ['Checking', 'True', 'The restore is checked and tried in memory. Orders are still accepted.', 'info'],
      ['Pausing', 'True', 'The members stop accepting commands, and the last ones are archived.', 'info'],
      ['Demoted', 'True', 'The order book waits for the promotion and the first backup of its standby.', 'info'],
      ['DeletingVolumes', 'True', 'The volumes are deleted. The request can no longer be withdrawn.', 'info'],
      ['Recovering', 'True', 'The first member restores or follows backups.', 'info'],
      ['RequestIgnored', 'False', 'The annotation names another history than the current one.', 'info'],
      ['InvalidRequest', 'False', 'The annotation is malformed, or the order book has no suitable backups.', 'warning'],
      ['RestoreRefused', 'False', 'A check of the restore failed, and nothing was changed.', 'warning'],
      ['DryRunPassed', 'False', 'The request has `dryRun`, and the restore would succeed.', 'info'],
      ['DemotionRefused', 'False', 'A check of the demotion failed, and nothing was paused.', 'warning'],
      ['DemotionWaits', 'False', 'The demotion starts when the members, backups and broker are healthy.', 'info'],
      ['PromotedEarly', 'False', 'The promoted standby lacks commands of this order book.', 'warning'],
    ],
  },
  {
    type: 'RequestUnfulfilled',
    kinds: [BOOK],
    note: 'The message covers every such annotation, and the reason is that of the first.',
    reasons: [
      ['RequestDeferred', 'True', 'The annotation takes effect after the event in the message.', 'info'],
      ['RequestIgnored', 'True', 'The annotation has a wrong value, or does not apply to this order book.', 'info'],
      [
        'InvalidRequest',
        'True',
        'A restore or demotion is invalid, and `Transitioning` reports another request.',
        'info',
      ],
    ],
  },
  {
    type: 'VolumeSized',
    kinds: [BOOK],
    reasons: [
      ['AsSpecified', 'True', 'The volumes have the requested size.', 'ok'],
      ['NoVolume', 'False', 'No claim exists yet.', 'info'],
      ['ClaimPending', 'False', 'A claim is not bound to a volume yet.', 'info'],
      ['Growing', 'False', 'A volume is being expanded.', 'info'],
      ['FileSystemResizePending', 'False', 'A filesystem has yet to be resized, which may need a restart.', 'info'],
      ['ExpansionFailed', 'False', 'The storage driver cannot expand a volume. The message quotes it.', 'warning'],
      ['RequestTooLarge', 'False', 'A claim still requests a size that was corrected in the spec.', 'warning'],
      ['Replacing', 'False', 'The members get new volumes, one at a time.', 'info'],
      ['GrowthNotSupported', 'False', 'The StorageClass of the only member does not allow expansion.', 'warning'],
      ['OtherStorageClass', 'False', 'The volume of the only member cannot move to another class.', 'warning'],
      ['StorageClassNotFound', 'False', 'The requested StorageClass does not exist.', 'warning'],
      ['MaxSizeReached', 'False', 'The volumes are nearly full, and may not grow further.', 'warning'],
    ],
  },
  {
    type: 'MembersSpread',
    kinds: [BOOK],
    reasons: [
      ['SeparateNodes', 'True', 'No two members run on the same node.', 'ok'],
      ['SharedNode', 'False', 'The members in the message share a node, and fail together with it.', 'warning'],
    ],
  },
  {
    type: 'NodeSuspect',
    kinds: [BOOK],
    reasons: [
      ['NodesHealthy', 'False', 'No member’s node shows signs of failure.', 'ok'],
      ['SlowDisk', 'True', 'A member’s log writes are much slower than those of the others.', 'warning'],
      ['DiskErrors', 'True', 'A member’s disk failed a write, hung or returned damaged data.', 'warning'],
      ['ReadinessFlapping', 'True', 'A member keeps becoming unready while the others stay ready.', 'warning'],
    ],
  },
  {
    type: 'ReplicatedLog',
    kinds: [BOOK],
    reasons: [['FileJournal', 'False', 'The order book runs with a file journal until it is converted.', 'info']],
  },
  {
    type: 'Diverged',
    kinds: [BOOK],
    reasons: [
      ['MembersAgree', 'False', 'All members have the same state.', 'ok'],
      ['MemberDiffers', 'True', 'A member differs from the majority, and is rebuilding its state.', 'warning'],
    ],
  },
  {
    type: 'Hibernated',
    kinds: [BOOK],
    reasons: [
      ['InUse', 'False', 'The pods are running.', 'ok'],
      ['Idle', 'True', 'The pods are stopped because no command arrived for `afterIdleSeconds`.', 'info'],
      ['Requested', 'True', 'The pods are stopped by `kubectl sluice book hibernate`.', 'info'],
    ],
  },
  {
    type: 'Idle',
    kinds: [APP, COUNTER, BOOK],
    reasons: [
      ['RecentlyActive', 'False', 'The resource was used recently, or has not been observed for long enough.', 'ok'],
      ['NoRecentActivity', 'True', 'The resource has had no activity for 7 days.', 'info'],
      ['ActivityNotReported', 'Unknown', 'A counter replica or the order book’s leader does not report.', 'info'],
      ['NoActivityQuery', 'Unknown', 'AppDeployment: `spec.activityQuery` is not set.', 'info'],
      ['ActivityQueryFailed', 'Unknown', 'AppDeployment: `spec.activityQuery` returned an error or no data.', 'info'],
    ],
  },
  {
    type: 'UpToDate',
    kinds: [COUNTER, BOOK],
    reasons: [
      ['Newest', 'True', 'The resource runs the newest version of its channel.', 'ok'],
      ['WaitsForWindow', 'False', 'An upgrade is waiting for the next maintenance window.', 'info'],
      ['WaitsForFleetUpgrade', 'False', 'A newer version is available, and `spec.upgrade` is `Fleet`.', 'info'],
      ['HeldBack', 'False', 'A newer version is available, but `spec.upgrade` is `Never`.', 'info'],
    ],
  },
  {
    type: 'Published',
    kinds: [BOOK],
    reasons: [
      ['BrokerTakesTrades', 'True', 'The broker accepts trades.', 'ok'],
      ['NotReported', 'Unknown', 'The leader has not reported yet.', 'info'],
      ['AddressesRequired', 'False', '`spec.publish` has no `addresses`.', 'warning'],
      ['BrokerUnreachable', 'False', 'The broker is unreachable or rejects trades.', 'warning'],
      ['SecretMissing', 'False', 'The credentials or certificates for the broker are missing.', 'warning'],
      ['SecretUnfit', 'False', 'The credentials or certificates have an invalid format.', 'warning'],
      ['StreamUnfit', 'False', 'The configuration of the stream cannot hold the trades.', 'warning'],
      ['StreamForeign', 'False', 'Another client writes to the stream.', 'warning'],
      ['StreamDiffers', 'False', 'The stream has a trade that differs from the order book’s.', 'warning'],
      ['StreamAhead', 'False', 'The stream has trades that the order book has not made.', 'warning'],
      ['StreamGap', 'False', 'The broker lost trades that the outbox no longer has.', 'warning'],
      ['OutboxFailed', 'False', 'The outbox cannot be written.', 'warning'],
      ['NotPublished', 'False', 'Publishing fails with another error.', 'warning'],
    ],
  },
  {
    type: 'PublishingDurable',
    kinds: [BOOK],
    reasons: [
      ['TopicsReplicated', 'True', 'At least two Kafka brokers store each record before it is acknowledged.', 'ok'],
      ['NotReported', 'Unknown', 'The leader is not publishing, so the settings of the topics are unknown.', 'info'],
      ['UnsafeTopicSettings', 'False', 'A topic can lose acknowledged records. Publishing continues.', 'warning'],
    ],
  },
  {
    type: 'PublishingSecure',
    kinds: [BOOK],
    reasons: [
      ['TLS', 'True', 'The connection to the broker uses TLS.', 'ok'],
      ['PlaintextAllowed', 'False', 'An address has no TLS, which `allowPlaintext` permits.', 'info'],
    ],
  },
  {
    type: 'BackedUp',
    kinds: [BOOK],
    reasons: [
      ['FollowsTheLog', 'True', 'Commands are being archived.', 'ok'],
      ['NotReported', 'Unknown', 'The first snapshot has not been taken yet.', 'info'],
      ['TargetUnavailable', 'False', 'The backup target refuses requests or does not respond.', 'warning'],
      ['SecretMissing', 'False', 'Credentials or an encryption key are missing.', 'warning'],
      ['NoMember', 'False', 'The backup pod cannot read the log of any member.', 'warning'],
      ['HistoryFenced', 'False', 'A standby was promoted from these backups.', 'warning'],
      ['HistoryDiverged', 'False', 'The members’ data is older than the backups, or differs from them.', 'warning'],
      ['BackupDiffers', 'False', 'A restored snapshot differs from the order book.', 'warning'],
      ['FinishingUpload', 'Unknown', 'The backup pod is stopping for hibernation.', 'info'],
      ['ArchiveBehind', 'False', 'The order book hibernated before its last commands were archived.', 'warning'],
      ['PodNotReady', 'False', 'The backup pod is not ready.', 'unavailable'],
      ['PodRejected', 'False', 'A quota, webhook or Pod Security admission rejected the backup pod.', 'warning'],
      ['BackupFails', 'False', 'Backups fail with another error.', 'warning'],
    ],
  },
  {
    type: 'BackupVerified',
    kinds: [BOOK],
    reasons: [
      ['Restored', 'True', 'The latest snapshot was restored and matches the order book.', 'ok'],
      ['NotRestored', 'Unknown', 'No snapshot has been verified yet.', 'info'],
      ['BackupDiffers', 'False', 'A restored snapshot differs from the order book.', 'warning'],
      ['VerificationFails', 'False', 'An object before the latest snapshot is missing or damaged.', 'warning'],
    ],
  },
  {
    type: 'Ready',
    kinds: ['Backup'],
    reasons: [
      ['Completed', 'True', 'The snapshot is stored.', 'ok'],
      ['InProgress', 'False', 'The backup pod has not taken the snapshot yet.', 'info'],
      ['OrderBookNotFound', 'False', 'The OrderBook does not exist.', 'warning'],
      ['BackupNotConfigured', 'False', 'The OrderBook has no `spec.backup`.', 'warning'],
      ['OrderBookHibernated', 'False', 'The OrderBook is hibernated.', 'warning'],
      ['BackupFails', 'False', 'The backup pod reports the error in the message.', 'warning'],
      ['Expired', 'False', 'The snapshot is no longer among the backups.', 'info'],
    ],
  },
  {
    type: 'Accepted',
    kinds: [FLEET],
    note: 'The [reasons for skipping a resource](../operations/fleet-upgrades.md#skipped-resources) are `Excluded`, `Pinned`, `AutomaticUpgrades`, `Hibernated`, `ScaledToZero`, `NewerVersion`, `OtherChannel`, `WindowNeverOpens`, `NotReady`, `Paused` and `StandbyBehind`.',
    reasons: [
      ['Valid', 'True', 'The upgrade can be carried out.', 'ok'],
      ['UnknownVersion', 'False', 'The image catalog lacks the version for one of the kinds.', 'warning'],
      ['InvalidTimeZone', 'False', 'A maintenance window has an unknown time zone.', 'warning'],
      ['Conflict', 'False', 'An earlier FleetUpgrade that has not completed selects one of the resources.', 'warning'],
      ['NothingToUpgrade', 'False', 'No resource is selected, or all are skipped.', 'warning'],
      ['WindowNeverOpens', 'False', 'No resource has a window that overlaps with those of the upgrade.', 'warning'],
    ],
  },
  {
    type: 'Ready',
    kinds: [FLEET],
    note: 'While `Accepted` is `False`, `Ready` is `False` with the same reason.',
    reasons: [
      ['Complete', 'True', 'All resources that are not skipped run the version.', 'ok'],
      ['Upgrading', 'False', 'The resources in `status.active` are being upgraded.', 'info'],
      ['Soaking', 'False', 'A wave is upgraded, and must stay healthy for `spec.soakSeconds`.', 'info'],
      ['WaitingForWindow', 'False', 'No remaining resource has an open maintenance window.', 'info'],
      ['WaitingForHealth', 'False', 'The resource in the message is unhealthy.', 'info'],
      ['Paused', 'False', '`spec.paused` is set.', 'info'],
      ['Halted', 'False', 'A rollout failed, or an upgraded resource stayed unhealthy.', 'warning'],
    ],
  },
];
