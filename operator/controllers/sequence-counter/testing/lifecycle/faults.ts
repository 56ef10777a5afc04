import { keyOf, Pod } from '@sluice/runtime';
import { type Backup, type Database, emptyBackup } from './database.ts';
import type { Simulation } from './simulation.ts';

/** The time that replicas need to record their marks in the API server, with a margin for a restart. */
const WITNESS_MS = 6_000;
/** The time that a running `Gapless` replica needs for that. */
const RECORD_MS = 1_000;

/**
 * The faults of a random schedule. They avoid the combinations in which a number can be issued twice:
 *
 * - `Strict` and `Gapless`: a store loses writes around an outage of the API server.
 * - `Gapless`: a store loses writes around the time that a replica is killed, or just before its Lease is deleted.
 */
export class Faults {
  private readonly simulation: Simulation;
  private readonly dumps = new Map<Database, Backup>();
  /** Until this time, the API server may lack marks that a store must not lose. */
  private unwitnessedUntil = 0;
  private lastLossAt = Number.NEGATIVE_INFINITY;

  constructor(simulation: Simulation) {
    this.simulation = simulation;
  }

  async killReplica(): Promise<void> {
    await this.kill(1);
  }

  async killAllReplicas(): Promise<void> {
    await this.kill(Number.POSITIVE_INFINITY);
  }

  async deletePod(): Promise<void> {
    const { world } = this.simulation;
    const pod: Pod | undefined = world.pick(world.model.objects(Pod));
    if (pod === undefined || world.isApiServerDown) return;
    await world.client.delete(Pod, keyOf(pod), { preconditions: { uid: pod.metadata.uid ?? '' } });
  }

  async stopApiServer(): Promise<void> {
    const { world } = this.simulation;
    const ms = 500 + world.random() * 10_000;
    if (this.runs('Strict') || this.runs('Gapless')) await this.leaveUnwitnessed(ms);
    world.note(`the API server is down for ${Math.round(ms)} ms`);
    world.stopApiServer(ms);
  }

  async stopStore(): Promise<void> {
    const { world } = this.simulation;
    const database = this.store();
    if (database === undefined) return;
    const ms = 500 + world.random() * 12_000;
    // The marks of a killed replica reach the API server only through the store.
    if (world.now < this.unwitnessedUntil) this.unwitnessedUntil += ms;
    database.state = 'down';
    world.clock.setTimer(ms, () => {
      if (database.state === 'down') database.state = 'up';
    });
  }

  async loseResponses(): Promise<void> {
    const { world } = this.simulation;
    const database = this.store();
    if (database === undefined) return;
    database.responseLoss = 0.3;
    world.clock.setTimer(5_000, () => {
      database.responseLoss = 0;
    });
  }

  async failOver(): Promise<void> {
    const { world } = this.simulation;
    const database = await this.storeThatMayLoseWrites();
    if (database === undefined) return;
    const standby = database.backUp();
    await world.clock.advance(world.pick([0, 300, 1_500, 5_000]) * world.random());
    this.restore(database, standby);
  }

  /** Dumps the current store, which `restoreDump` may restore any time later. */
  async dump(): Promise<void> {
    const database = this.store();
    if (database !== undefined) this.dumps.set(database, database.backUp());
  }

  async restoreDump(): Promise<void> {
    const database = await this.storeThatMayLoseWrites();
    const dump = database && this.dumps.get(database);
    if (database !== undefined && dump !== undefined) this.restore(database, dump);
  }

  async emptyStore(): Promise<void> {
    const database = await this.storeThatMayLoseWrites();
    if (database !== undefined) this.restore(database, emptyBackup);
  }

  async loseStore(): Promise<void> {
    const database = await this.storeThatMayLoseWrites();
    if (database === undefined) return;
    this.restore(database, emptyBackup);
    database.state = 'lost';
  }

  async deleteCounter(): Promise<void> {
    const { world, kubectl } = this.simulation;
    if (this.runs('Gapless')) await world.clock.advance(Math.max(0, this.lastLossAt + RECORD_MS - world.now));
    await kubectl.deleteCounter(world.pick(['Background', 'Foreground'] as const));
    await world.clock.advance(world.random() * 3_000);
    await kubectl.apply();
  }

  async deleteNamespace(): Promise<void> {
    const { world, kubectl } = this.simulation;
    if (this.runs('Gapless')) await world.clock.advance(Math.max(0, this.lastLossAt + RECORD_MS - world.now));
    await kubectl.recreateNamespace();
    await kubectl.apply();
  }

  private async kill(count: number): Promise<void> {
    const { world } = this.simulation;
    if (this.runs('Gapless')) await this.leaveUnwitnessed(0);
    const { replicas } = world.kubelet;
    for (const replica of count === 1 && replicas.length > 0 ? [world.pick(replicas)] : replicas) {
      world.note(`${replica.name} is killed`);
      replica.kill();
    }
  }

  private runs(ordering: string): boolean {
    const { world, kubectl } = this.simulation;
    const isRunning = world.kubelet.replicas.some(({ config }) => config.ordering === ordering);
    return isRunning || kubectl.manifest.ordering === ordering;
  }

  /** Prepares a fault that keeps marks from the API server for `ms`. */
  private async leaveUnwitnessed(ms: number): Promise<void> {
    const { world } = this.simulation;
    await world.clock.advance(Math.max(0, this.lastLossAt + 2_000 - world.now));
    const isStoreDown = [...world.databases.values()].some(({ state }) => state === 'down');
    const until = world.now + ms + WITNESS_MS + (isStoreDown ? 12_500 : 0);
    this.unwitnessedUntil = Math.max(this.unwitnessedUntil, until);
  }

  private async storeThatMayLoseWrites(): Promise<Database | undefined> {
    const { world } = this.simulation;
    await world.clock.advance(Math.max(0, this.unwitnessedUntil - world.now));
    return this.store();
  }

  private restore(database: Database, backup: Backup): void {
    this.lastLossAt = this.simulation.world.now;
    this.simulation.restore(database, backup);
  }

  /** Returns the external store that a replica is configured for, unless it is lost. */
  private store(): Database | undefined {
    const { world } = this.simulation;
    const secretName = world.kubelet.replicas.flatMap(({ config }) => config.store?.place.split('/')[1] ?? [])[0];
    const database = secretName === undefined ? undefined : world.database(secretName);
    return database?.state === 'lost' ? undefined : database;
  }
}
