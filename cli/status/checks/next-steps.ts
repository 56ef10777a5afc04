/**
 * The next step for each condition. In commands, `$name` stands for the resource's name, `$resource` for its
 * `kind/name`, and `$book` for the name of its order book.
 */
import type { Condition } from '@sluice/runtime';
import { referenceTo, type SluiceResource } from '../../inventory/resources.ts';
import { type Advice, advice } from '../finding.ts';

const EDIT = 'kubectl edit $resource';
const LOGS = 'kubectl sluice logs $resource';
const UNDO = 'kubectl sluice rollout undo $name';
const LIST_BACKUPS = 'kubectl sluice backup list $name';
const BACKUP_LOGS = 'kubectl logs $book-backup-0';

const admission = advice(
  'Raise the quota or satisfy the policy that the message names.',
  'kubectl describe resourcequota,limitrange',
);
const dataLoss = advice(
  'Reattach the original volumes if they exist. Otherwise, restore a backup or accept the loss as the message describes.',
  LIST_BACKUPS,
);
const advanceWithMargin = advice(
  'Advance each counter past the highest number that clients received, and past the mark that peek shows.',
  'kubectl sluice counter peek $name',
  'kubectl sluice counter advance $name COUNTER=NUMBER --reason REASON',
);
const ADVANCE_EXACTLY = 'Advance each counter to exactly the last number in use. A higher number leaves a gap.';
const replaced = advice(
  'Send clients to the promoted order book, and demote this one. It becomes a standby unless it has orders that the other lacks.',
  'kubectl sluice book demote $name',
);
const findPromoted = advice(
  'Find out whether the promoted order book still exists, and continue as the message describes.',
);
const wake = advice('Wake the order book when you need it.', 'kubectl sluice book wake $book');
const follow = advice('Wait for the rollout.', 'kubectl sluice rollout status $name');

export const adviceByReason: ReadonlyMap<string, Advice> = new Map(
  Object.entries({
    NameTaken: advice('Delete or adopt the conflicting object, or use another name for this resource.'),
    NamespaceExcluded: advice('Create the resource in a namespace that the operator manages.'),
    NamespaceTerminating: advice('Create the resource in another namespace.'),
    Forbidden: advice('Raise the quota, or grant the operator the permission that the message names.'),
    FieldContested: advice('Stop the other writer from changing the field.'),
    VolumeInUse: advice('Restore under another name, or remove spec.bootstrap to continue from the existing volumes.'),
    ReconcileFailed: advice('Report this bug with a support bundle.', 'kubectl sluice report $resource --logs'),
    ConfigMapNotFound: advice('Create the ConfigMap, or remove it from spec.configMaps.'),
    PodRejected: admission,
    ReplicaFailure: admission,
    RollingOut: follow,
    Draining: follow,
    GateRunning: follow,
    StepInProgress: advice('Wait for the step, or promote the rollout.', 'kubectl sluice rollout promote $name'),
    Paused: advice('Resume the rollout when you are ready.', 'kubectl sluice rollout resume $resource'),
    RolloutAborted: advice(
      'Correct the cause, such as a gate, and retry. Or apply another version, or restore the spec of the stable revision.',
      'kubectl sluice rollout retry $name',
      UNDO,
    ),
    ProgressDeadlineExceeded: advice('Fix the new pods, or roll back.', UNDO),
    Deleting: advice('Wait for the pods to drain.'),
    VolumeFull: advice('Increase spec.storage.size. Orders are accepted again once the volume has grown.', EDIT),
    DataLost: dataLoss,
    QuorumLost: dataLoss,
    ForeignVolume: advice(
      'If nobody needs the data on that volume, delete its claim and pod as the message describes.',
    ),
    RestoreUnverified: advice(
      'If these are the original volumes, confirm the restore. Otherwise, restore a backup or accept the loss as the message describes.',
    ),
    DataLossAccepted: advice('Wait for the members to start.'),
    Standby: advice('If the primary is lost, promote the standby.', 'kubectl sluice book promote $name'),
    StandbyStale: advice(
      'Check the primary and its backups. If it is lost, promote the standby.',
      'kubectl sluice book promote $name',
    ),
    StandbyFails: advice('Correct spec.bootstrap.recovery or its Secrets.', 'kubectl logs $name-0 -c recover'),
    CheckingFence: advice(
      'Restore the backup pod and its target. To start without the check, make sure that no standby was or will be promoted, and remove spec.backup.',
      BACKUP_LOGS,
    ),
    Demoted: advice(
      'Promote the standby in its cluster, unless you have done so. This order book then becomes its standby.',
    ),
    PromotedEarly: advice('Save the orders that only this order book has before you delete its volumes.'),
    AlreadyPromoted: findPromoted,
    FenceMissing: findPromoted,
    PromotionRefused: advice('Withdraw the promotion, and demote the primary if you want to switch over.'),
    StandbyUnconfirmed: advice(
      'Check that the primary runs, and that both sites use the same bucket and not a replica.',
    ),
    EarlierHistory: advice(
      'Find out whether the other history still has a writer, and run one of the commands in the message.',
    ),
    HistoryLost: advice('Find out whether a standby was promoted, and continue as the message describes.'),
    Fenced: replaced,
    HistoryFenced: replaced,
    Hibernated: wake,
    OrderBookHibernated: wake,
    SharedNode: advice('Add nodes, so that one node failure cannot stop several members.'),
    StoreUnusable: advice(
      'Check that the store is running, and that its Secret has the right address and credentials.',
      LOGS,
    ),
    BrokerUnreachable: advice(
      'Restore the broker, or correct spec.publish.addresses. Trades wait in the outbox, and orders are rejected once it is full.',
    ),
    SecretMissing: advice('Create the Secret or add the key. The pods read it without a restart.'),
    SecretUnfit: advice('Correct the contents of the Secret.'),
    OutboxFailed: advice('Check the free space and the health of the leader’s volume.', LOGS),
    StreamGap: advice(
      'Restore the stream, or accept the gap and publish to a new subject.',
      'kubectl sluice book accept-gap $name --subject NEW_SUBJECT',
    ),
    TargetUnavailable: advice(
      'Restore the backup target, or correct spec.backup.target and its credentials.',
      BACKUP_LOGS,
    ),
    NoMember: advice('Restore the members, and check that the backup pod can connect to them.', BACKUP_LOGS),
    ArchiveBehind: advice(
      'Wake the order book, and hibernate it again when its backups have caught up.',
      'kubectl sluice book wake $book',
    ),
    BackupFails: advice('Find the error in the log of the backup pod.', BACKUP_LOGS),
    OrderBookNotFound: advice('Create the OrderBook, or create a Backup with the right spec.orderBookName.'),
    BackupNotConfigured: advice('Set spec.backup on the OrderBook.', 'kubectl edit ob/$book'),
  }),
);

/** The fallback for problems, which also covers reasons that a newer operator reports. */
const adviceByType: ReadonlyMap<string, Advice> = new Map(
  Object.entries({
    Ready: advice('Wait for pods that are starting. If the state persists, check their logs.', LOGS),
    Exposed: advice('Correct spec.expose, or check the Gateway or Ingress controller.', EDIT),
    LedgerRegressed: advanceWithMargin,
    Diverged: advice(
      'The member rebuilds its state. Report this bug with a support bundle.',
      'kubectl sluice report $resource --logs',
    ),
    Degraded: advice('Correct the cause that the message names. The logs have the details.', LOGS),
    Transitioning: advice('Correct or remove the annotation.', EDIT),
    NodeSuspect: advice('Repair the node, or cordon and evacuate it.', 'kubectl sluice fleet nodes'),
    VolumeSized: advice('Correct spec.storage or the StorageClass, as the message describes.', EDIT),
    Published: advice('Correct the stream as the message describes, or set a new spec.publish.subject.', LOGS),
    BackedUp: advice('Check the backup pod. New commands are not backed up until it recovers.', BACKUP_LOGS),
    BackupsIntact: advice('Follow the message, and check what can still be restored.', LIST_BACKUPS),
    BackupVerified: advice(
      'Check the backup target for damaged objects, and take a new snapshot.',
      'kubectl sluice backup create $name',
    ),
  }),
);

const correctSpec = advice('Correct the spec as the message describes.', EDIT);

export function adviceFor(
  resource: SluiceResource,
  { type, reason }: Pick<Condition, 'type' | 'reason'>,
  isNotice = false,
): Advice {
  const found = adviceByReason.get(reason) ?? (isNotice ? advice('') : (adviceByType.get(type) ?? correctSpec));
  const isGapless = resource.kind === 'SequenceCounter' && resource.spec.ordering === 'Gapless';
  const nextStep = isGapless && found === advanceWithMargin ? ADVANCE_EXACTLY : found.nextStep;
  const { name } = resource.metadata;
  const book = resource.kind === 'Backup' ? resource.spec.orderBookName : name;
  const fill = (command: string): string =>
    command.replace('$resource', referenceTo(resource)).replace('$name', name).replace('$book', book);
  const hasNoBackups = resource.kind === 'OrderBook' && resource.spec.backup === undefined;
  const commands = found.commands.filter((command) => !(hasNoBackups && command === LIST_BACKUPS));
  return { nextStep, commands: commands.map(fill) };
}
