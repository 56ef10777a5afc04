import { RELEASE } from '@sluice/api';
import { bookVariables } from '@sluice/contract';
import { ConfigMap, type Lease, PersistentVolumeClaim } from '@sluice/runtime';
import { pause } from '@sluice/runtime/clock';
import type { Command } from '../../../../../workloads/order-book/exchange/command.ts';
import type { Exchange, Outcome } from '../../../../../workloads/order-book/exchange/exchange.ts';
import type { AdminRequest } from '../../../../../workloads/order-book/log/replicated/protocol.ts';
import type { ReplicatedStore } from '../../../../../workloads/order-book/log/replicated/replicated-store.ts';
import { MemberAgent } from '../../../../../workloads/order-book/members/agent.ts';
import { CommandGate } from '../../../../../workloads/order-book/members/command-gate.ts';
import type { MemberKeys } from '../../../../../workloads/order-book/members/keys.ts';
import { MemberRegistry } from '../../../../../workloads/order-book/members/registry.ts';
import type { StoredText } from '../../../../../workloads/order-book/members/volume-file.ts';
import type { PublicationReport } from '../../../../../workloads/order-book/publishing/publication.ts';
import { balanceCommands, checkBalances } from '../../../../../workloads/order-book/service/balance-commands.ts';
import { checkSymbols, configuration } from '../../../../../workloads/order-book/service/configuration.ts';
import { DataGuard } from '../../../../../workloads/order-book/service/data-guard.ts';
import { LeaderLease } from '../../../../../workloads/order-book/service/leader-lease.ts';
import { type BookConfig, parseSymbols } from '../../../../../workloads/order-book/service/symbols.ts';
import { quantityBytes } from '../../spec/quantity.ts';
import { BOOK } from './host.ts';
import { silentLog as log, type Process, type Program } from './process.ts';
import type { Volume } from './raft.ts';

const version = RELEASE;
const configs = new Map<string, BookConfig>();

/** A member, composed as in the order book's `main.ts` of the real data guard, gate, agent and Lease reporter. */
export class MemberProgram implements Program {
  readonly volume: Volume;
  private readonly process: Process;
  private readonly gate: CommandGate;
  private readonly agent: MemberAgent;
  private readonly config: BookConfig;
  private lease: LeaderLease | undefined;
  private isCaughtUp = false;
  private isAdmitted = false;
  private configuredTerm = 0;

  constructor(process: Process, podUid: string, volume: Volume, onExit: (error: Error) => void) {
    const { site, pod, client } = process;
    this.process = process;
    this.volume = volume;
    const [text = ''] = Object.values(site.model.peek(ConfigMap, site.key)?.data ?? {});
    this.config = configs.get(text) ?? parseSymbols(text);
    configs.set(text, this.config);
    this.gate = new CommandGate({
      open: (name) => this.text(name),
      clock: process,
      log,
      newId: () => site.world.nextId(),
    });
    const where = { client, clock: process, namespace: site.key.namespace, pod, lease: `${BOOK}-leader` };
    const registry = new MemberRegistry({ ...where, book: BOOK, addressOf: (other) => other });
    const keys = { pin: volume.memberId, diskUsed: async () => 10, use() {}, add() {} } as unknown as MemberKeys;
    this.agent = new MemberAgent({
      clock: process,
      log,
      registry,
      keys,
      gate: this.gate,
      version,
      region: '',
      newId: () => site.world.nextId(),
    });
    site.sidecars.start(volume);
    this.start(podUid, onExit).catch(onExit);
  }

  /** Whether this member would accept an order if it were the leader. */
  get isOpen(): boolean {
    return this.lease !== undefined && this.gate.rejection() === undefined;
  }

  get accepts(): boolean {
    return this.leads && this.isOpen && !this.isVolumeFull;
  }

  get leads(): boolean {
    return this.volume.log?.leader === this.volume.memberId;
  }

  isReady(): boolean {
    return this.lease !== undefined && this.agent.readiness() === undefined;
  }

  awaitRenewal(): (seconds: number) => void {
    return this.gate.awaitRenewal();
  }

  /** Commits a command, and returns its outcome. Returns undefined if this member rejects it. */
  submit(command: Command): Outcome | undefined {
    const { log: replicated } = this.volume;
    if (replicated === undefined || !this.accepts) return undefined;
    this.configure();
    const { sidecars } = this.process.site;
    const timeMs = this.process.now();
    // The sequencer journals an expiry sweep ahead of any command that could trade with an expired order.
    if (replicated.exchange.orders.nextExpiryMs <= timeMs) sidecars.commit(replicated, { kind: 'expire', timeMs });
    return sidecars.commit(replicated, command);
  }

  async stop(): Promise<void> {
    this.release();
    await this.lease?.stop();
  }

  release(): void {
    this.process.site.sidecars.stop(this.volume);
  }

  private async start(podUid: string, onExit: (error: Error) => void): Promise<void> {
    const { process, volume, config, gate } = this;
    const { site, pod, client } = process;
    const admitted = this.text('admitted-pod');
    const admission = { hasPassed: admitted.text === podUid, record: () => admitted.set(podUid) };
    const where = { client, clock: process, log, namespace: site.key.namespace, pod, lease: `${BOOK}-leader` };
    const guard = await DataGuard.start({ ...where, admission, hasOwnLog: () => this.agent.hasOwnLog });
    const store = this.store(onExit);
    this.agent.start(store);
    while (volume.log === undefined || !site.sidecars.hasLeader(volume)) await pause(process, 1_000);
    this.isCaughtUp = true;
    await guard.admit(store);
    this.isAdmitted = true;
    checkSymbols(volume.log.exchange, config.symbols);
    checkBalances(volume.log.exchange, config.balances);
    gate.attach({ pending: 0 }, volume.log.exchange);
    const beforeReport = (lease: Lease): void => {
      const error = guard.checkLate(lease);
      if (error === undefined) return;
      onExit(error);
      throw error;
    };
    const leads = (): boolean => {
      this.configure();
      return this.leads;
    };
    const state = () => ({
      sequence: this.sequence,
      epoch: volume.log?.term ?? 0,
      publication: this.publication(),
      isVolumeFull: this.isVolumeFull,
    });
    this.lease = new LeaderLease({ ...where, identity: pod, version, state, leads, beforeReport, fence: gate.fence });
    this.lease.start();
    site.wake();
  }

  /** A new leader commits its configuration as soon as the gate lets it. */
  private configure(): void {
    const { log: replicated } = this.volume;
    if (replicated === undefined || !this.leads || this.configuredTerm === replicated.term || !this.isOpen) return;
    this.configuredTerm = replicated.term;
    const commit = (command: Command): Outcome => this.process.site.sidecars.commit(replicated, command);
    configuration(replicated.exchange, this.config).forEach(commit);
    balanceCommands(replicated.exchange, this.config.balances, this.process.now()).forEach(commit);
  }

  private publication(): PublicationReport | undefined {
    const { site } = this.process;
    if (this.process.variable(bookVariables.publish) === undefined) return undefined;
    if (!site.isDown('broker')) site.unpublished = 0;
    if (!site.isDown('broker')) return { state: 'ok', waiting: 0, errorMessage: undefined };
    return { state: 'SLUICE_BROKER_UNAVAILABLE', waiting: site.unpublished, errorMessage: 'The broker is down.' };
  }

  private get isVolumeFull(): boolean {
    const { site, pod } = this.process;
    if (site.usedBytes === 0) return false;
    const claim = site.model.peek(PersistentVolumeClaim, { ...site.key, name: `data-${pod}` });
    return (quantityBytes(claim?.status?.capacity?.storage ?? '') ?? 0) <= site.usedBytes;
  }

  private get sequence(): number {
    return (this.volume.log?.base ?? 0) + this.volume.length;
  }

  /** The parts of a `ReplicatedStore` that the agent and the data guard use. */
  private store(onExit: (error: Error) => void): ReplicatedStore {
    const { volume } = this;
    const { sidecars } = this.process.site;
    const ask = async (request: AdminRequest) => {
      if (request.do === 'status') return sidecars.status(volume);
      sidecars.administer(volume, request);
      return undefined;
    };
    const failPermanently = (why: string): void =>
      onExit(Object.assign(new Error(why), { code: 'SLUICE_REPLICA_FAILED' }));
    const sequence = { get: () => this.sequence };
    const leads = { get: () => this.leads };
    const store = {
      fingerprints: '',
      rewrite: async (change: (exchange: Exchange) => void) => volume.log && sidecars.rewrite(volume.log, change),
      exchange: Object.defineProperties({}, { sequence }),
      member: Object.defineProperties({}, { leads }),
      log: Object.defineProperties(
        { isConnected: true, ask, failPermanently },
        { lastSequence: sequence, isLeading: leads },
      ),
    };
    const isOpen = { get: () => this.isCaughtUp };
    const isAdmitting = { get: () => !this.isAdmitted };
    return Object.defineProperties(store, { isOpen, isAdmitting }) as unknown as ReplicatedStore;
  }

  private text(name: string): StoredText {
    const { texts } = this.volume;
    return {
      get text() {
        return texts.get(name);
      },
      set: async (text) => void (text === undefined ? texts.delete(name) : texts.set(name, text)),
    };
  }
}
