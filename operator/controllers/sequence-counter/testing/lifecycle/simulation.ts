import { findViolation } from './checks.ts';
import { Clients } from './clients.ts';
import type { Backup, Database } from './database.ts';
import { Kubectl } from './kubectl.ts';
import { type Manifest, targetsOf } from './manifest.ts';
import { User } from './user.ts';
import type { World } from './world.ts';

/** The life of one SequenceCounter: its cluster, its clients and its administrator. */
export class Simulation {
  readonly world: World;
  readonly kubectl: Kubectl;
  readonly clients: Clients;
  readonly user: User;
  /** When a store lost writes, in ms. */
  readonly lossTimes: number[] = [];

  constructor(world: World, manifest: Manifest) {
    this.world = world;
    this.kubectl = new Kubectl(world, manifest);
    this.clients = new Clients(world);
    this.user = new User(world, this.kubectl, this.clients);
  }

  startTraffic(clients: number): void {
    this.clients.start(clients, () => targetsOf(this.kubectl.manifest.counters));
  }

  /** Fails over to a standby or restores a dump. */
  restore(database: Database, backup: Backup): void {
    this.world.note('the store returns to a backup');
    this.lossTimes.push(this.world.now);
    database.restore(backup);
  }

  /** Returns a message for the first promise that the responses so far break. */
  findViolation(): string | undefined {
    if (this.world.failures.length > 0) return this.world.failures[0];
    const { responses, refusals } = this.clients;
    const lost = [...this.world.databases.values()].flatMap(({ lostEntries }) => lostEntries);
    const lostKeys = new Set(lost.map(({ key }) => key));
    return findViolation({ responses, refusals, lostKeys, lossTimes: this.lossTimes, advances: this.user.advances });
  }
}
