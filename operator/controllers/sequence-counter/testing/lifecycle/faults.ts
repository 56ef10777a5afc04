import { keyOf, Pod } from '@sluice/runtime';
import { type Backup, type Database, emptyBackup } from './database.ts';
import { Simulation } from './simulation.ts';

/** The time that a running `Gapless` replica needs to record its marks in the API server. */
const RECORD_MS = 1_000;
/** The time that its successor needs for that after a crash. */
const RESTART_MS = 6_000;

/**
 * The faults of a random schedule. They avoid the one combination in which a number can be issued twice: a store loses
 * the writes of a `Gapless` replica that is killed, or whose Lease is deleted, before it has recorded them there.
 */
export class Faults {
  private readonly simulation: Simulation;
  private readonly dumps = new Map<Database, Backup>();
  /** Whether a killed replica may have taken marks with it, which reach the API server only through the store. */
  private hasUnrecordedKill = false;
  private hasUnrecordedLoss = false;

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
    world.note(`the API server is down for ${Math.round(ms)} ms`);
    world.stopApiServer(ms);
  }

  async stopStore(): Promise<void> {
    const { world } = this.simulation;
    const database = this.store();
    if (database === undefined) return;
    const ms = 500 + world.random() * 12_000;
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
    await this.awaitRecords();
    await kubectl.deleteCounter(world.pick(['Background', 'Foreground'] as const));
    await world.clock.advance(world.random() * 3_000);
    await kubectl.apply();
  }

  async deleteNamespace(): Promise<void> {
    const { kubectl } = this.simulation;
    await this.awaitRecords();
    await kubectl.recreateNamespace();
    await kubectl.apply();
  }

  /** Applies the same manifest in another cluster, which must get no number while this one suffers a fault. */
  async runStaging(): Promise<void> {
    const { world, kubectl, user } = this.simulation;
    await user.recover();
    if (kubectl.manifest.store === 'lease') return;
    const staging = new Simulation(world.secondCluster(), kubectl.manifest);
    await staging.kubectl.apply();
    staging.startTraffic(1);
    await world.clock.advance(world.random() * 5_000);
    await this[world.pick(['killAllReplicas', 'deletePod', 'stopApiServer', 'stopStore', 'failOver'] as const)]();
    await world.clock.advance(20_000);
    staging.clients.abandon();
    await staging.world.close();
    if (staging.clients.responses.length > 0) throw new Error('A second cluster took numbers from the ledger.');
  }

  private async kill(count: number): Promise<void> {
    const { world } = this.simulation;
    await this.awaitRecords();
    const { replicas } = world.kubelet;
    for (const replica of count === 1 && replicas.length > 0 ? [world.pick(replicas)] : replicas) {
      world.note(`${replica.name} is killed`);
      replica.kill();
    }
    this.hasUnrecordedKill ||= this.runs('Gapless');
  }

  private runs(ordering: string): boolean {
    const { world, kubectl } = this.simulation;
    const isRunning = world.kubelet.replicas.some(({ config }) => config.ordering === ordering);
    return isRunning || kubectl.manifest.ordering === ordering;
  }

  /** After a store has lost writes, lets running `Gapless` replicas record what they know. */
  private async awaitRecords(): Promise<void> {
    const { world } = this.simulation;
    if (!this.runs('Gapless') || !this.hasUnrecordedLoss) return;
    await world.runUntil('the API server', () => !world.isApiServerDown);
    await world.clock.advance(RECORD_MS);
    this.hasUnrecordedLoss = false;
  }

  private async storeThatMayLoseWrites(): Promise<Database | undefined> {
    const { world } = this.simulation;
    if (this.hasUnrecordedKill) {
      await world.runUntil(
        'the API server and the store',
        () => !world.isApiServerDown && this.store()?.state !== 'down',
      );
      await world.clock.advance(RESTART_MS);
      this.hasUnrecordedKill = false;
    }
    return this.store();
  }

  private restore(database: Database, backup: Backup): void {
    this.hasUnrecordedLoss = true;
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
