import { backup } from './order-book-backup.ts';
import { bootstrap } from './order-book-recovery.ts';
import { flag, integer, object, optional, textLike } from './schema.ts';
import { upgradeFields } from './upgrade-policy.ts';

// The managed-database fields of an OrderBook: topology spread, backup and recovery, upgrades and hibernation.

export const managedDatabaseFields = {
  spread: optional(
    object(
      'Requires the members (pods) to be spread evenly across topology domains, so that no domain holds a quorum. That takes three domains; with fewer, each gets one member and the others stay Pending. If unset, members are spread evenly across nodes, and across regions and zones on a best-effort basis.',
      {
        topologyKey: textLike('Node label whose values identify the topology domains to spread the members across.', {
          max: 317,
          default: 'topology.kubernetes.io/zone',
          expression: '^([a-z0-9.-]+/)?[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$',
          message: 'must be a node label such as "topology.kubernetes.io/region"',
        }),
      },
    ),
  ),
  backup: optional(backup),
  ...upgradeFields,
  bootstrap: optional(bootstrap),
  suspend: optional(
    flag(
      'Keeps the order book hibernated, also before its first start. Ready is then True, as for a resource that is scaled to zero.',
    ),
  ),
  hibernation: optional(
    object(
      'Hibernation stops the pods of an idle order book and keeps its volumes. To resume, set the sluice.dev/wake annotation to the current time in RFC 3339 format.',
      {
        afterIdleSeconds: integer(
          'How long the order book must receive no commands (such as orders or cancellations) before it hibernates, 60 to 31536000 seconds.',
          {
            min: 60,
            max: 31_536_000,
          },
        ),
      },
    ),
  ),
};
