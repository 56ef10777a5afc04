import { OrderBook } from '@sluice/api';
import { controllerOf, Lease, PersistentVolumeClaim, Pod, Service, StatefulSet } from '@sluice/runtime';
import type { Stage, Write } from '@sluice/runtime/testing';
import { maximalOrderBook } from '../../../api/testing/maximal-specs.ts';
import { orderBookController } from '../../order-book/controller.ts';
import { readReport } from '../../order-book/members/leader-report.ts';
import { claimName, leaseName } from '../../order-book/spec/names.ts';
import { type BookPrograms, bookPrograms } from '../cluster/book-programs.ts';
import { type Act, type KindUnderTest, statefulChildren, statefulNames } from './build.ts';
import { catalog } from './catalog.ts';
import { conditionOf, deleteByHand, edit, resourceOf, subjectKey, userName } from './subject.ts';

const kind = 'OrderBook';
const versions = Object.fromEntries(Object.entries(catalog.orderBook).map(([version, image]) => [image, version]));
const leaseKey = { namespace: subjectKey.namespace, name: leaseName(subjectKey.name) };

export const orderBooks: KindUnderTest<BookPrograms> = {
  kind,
  programs: bookPrograms(versions),
  controller: () => orderBookController({ catalog }),
  spec: (random) => ({
    version: '1.0.0',
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    auth: { allowAnonymous: true },
    deletionPolicy: random() < 0.5 ? 'Retain' : 'Delete',
  }),
  examples: maximalOrderBook,
  // Balances cannot be disabled, and the other fields switch the order book to the replicated log permanently.
  lastingFields: ['spec.balances', 'spec.backup', 'spec.replicas', 'spec.journal'],
  episodes: (random) => {
    const version = (name: string) => edit(kind, `version ${name}`, (spec) => ({ ...spec, version: name }));
    const policy = random() < 0.5 ? 'Retain' : 'Delete';
    return [
      [version('1.1.0')],
      [trade, version('1.1.0'), trade],
      [version('9.9.9'), version('1.1.0')],
      [version('6.6.6'), version('1.0.0')],
      [edit(kind, `deletionPolicy ${policy}`, (spec) => ({ ...spec, deletionPolicy: policy }))],
      [trade, killMember, trade],
    ];
  },
  lastWords: edit(kind, 'the other deletionPolicy', (spec) => ({
    ...spec,
    deletionPolicy: spec.deletionPolicy === 'Delete' ? 'Retain' : 'Delete',
  })),
  children: [...statefulChildren, { resource: Lease, name: leaseKey.name }],
  names: () => [
    ...statefulNames,
    { resource: Lease, name: leaseKey.name },
    { resource: Service, name: leaseKey.name },
    { resource: Service, name: `${subjectKey.name}-members` },
    { resource: PersistentVolumeClaim, name: claimName(`${subjectKey.name}-0`) },
  ],
  forbids: () => guardVolumes(),
  destroys: ({ resource, after }) =>
    resource.plural === PersistentVolumeClaim.plural && after === undefined ? 'a volume' : undefined,
  verdict: (stage, { programs }) => [...journalIsMirrored(stage, programs), ...leftBehind(stage)],
};

const trade: Act<BookPrograms> = {
  what: 'orders are taken',
  act: (_, { programs }) => programs.trade(subjectKey.namespace, subjectKey.name, 17).catch(() => {}),
};

const killMember: Act<BookPrograms> = {
  what: 'the member is deleted by hand',
  act: (stage) => deleteByHand(stage, Pod, `${subjectKey.name}-0`),
};

/**
 * A volume may be deleted only if the policy of the OrderBook, or of a manually deleted StatefulSet, was Delete.
 * Deleting an OrderBook with that policy must delete its volumes.
 */
function guardVolumes(): (write: Write, stage: Stage) => string | undefined {
  let mayGo = false;
  return ({ who, resource, before, after }, stage) => {
    if (resource.plural === OrderBook.plural) {
      const { spec, metadata } = (after ?? before) as OrderBook;
      const going = metadata.deletionTimestamp !== undefined || after === undefined;
      const unsettled = after === undefined ? claimsWithoutPolicy(before as OrderBook, stage) : [];
      if (unsettled.length > 0)
        return `the book was removed before its deletion policy reached ${unsettled.join(', ')}`;
      if (going) mayGo = spec.deletionPolicy === 'Delete';
      else if (before === undefined) mayGo = false;
    }
    if (resource.plural === StatefulSet.plural && who === userName) {
      mayGo = (before as StatefulSet).spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';
    }
    const lost = resource.plural === PersistentVolumeClaim.plural && after === undefined;
    return lost && !mayGo && stage.find(OrderBook, subjectKey)?.spec.deletionPolicy !== 'Delete'
      ? 'a volume was deleted although it should be retained'
      : undefined;
  };
}

/** Returns the claims whose owner references do not yet match the OrderBook's deletion policy. */
function claimsWithoutPolicy({ metadata, spec }: OrderBook, stage: Stage): string[] {
  const set = stage.find(StatefulSet, subjectKey);
  if (set === undefined || controllerOf(set)?.uid !== metadata.uid) return [];
  const isOwned = (claim: PersistentVolumeClaim): boolean =>
    claim.metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid) === true;
  return stage
    .objects(PersistentVolumeClaim)
    .filter((claim) => isOwned(claim) !== (spec.deletionPolicy === 'Delete'))
    .map((claim) => claim.metadata.name);
}

function journalIsMirrored(stage: Stage, programs: BookPrograms): string[] {
  const book = stage.find(OrderBook, subjectKey);
  if (book === undefined) return [];
  const report = readReport(stage.find(Lease, leaseKey));
  const claim = stage.find(PersistentVolumeClaim, { ...subjectKey, name: `data-${subjectKey.name}-0` });
  const journal = programs.journalOf(claim?.metadata.uid ?? '');
  const wrong: string[] = [];
  if (report?.sequence !== String(journal))
    wrong.push(`the Lease reports sequence ${report?.sequence}, but the journal is at ${journal}`);
  if (book.status?.sequence !== String(journal)) {
    wrong.push(`the status reports sequence ${book.status?.sequence}, but the journal is at ${journal}`);
  }
  const subject = stage.find(resourceOf(kind), subjectKey);
  const ready = subject === undefined ? undefined : conditionOf(subject, 'Ready');
  if (ready?.status !== 'True') wrong.push(`the book is not ready: ${ready?.reason}: ${ready?.message}`);
  return wrong;
}

function leftBehind(stage: Stage): string[] {
  if (stage.find(OrderBook, subjectKey) !== undefined) return [];
  const sets = stage.objects(StatefulSet);
  const pods = stage.objects(Pod);
  return [...sets, ...pods].map(({ metadata, kind: left }) => `${left} ${metadata.name} is left behind`);
}
