import type { FleetUpgrade } from '@sluice/api';
import type { Member } from './population.ts';
import { isOpen } from './wall-clock.ts';

/** Counts of upgrades that broke a rule. All must be zero. */
export interface Violations {
  pinnedTouched: number;
  outOfWindow: number;
  upgradedAfterHalt: number;
  upgradedWhilePaused: number;
  overConcurrency: number;
  /** Upgrades of a later wave that started before all earlier ones had been healthy for the soak time. */
  gatesSkipped: number;
  /** Halts that named a healthy resource. */
  falseHalts: number;
  /** Failed resources that no halt named. */
  missedHalts: number;
  /** Eligible resources that did not run the new version at the end. */
  notUpgraded: number;
}

export function noViolations(): Violations {
  const duringUpgrade = { pinnedTouched: 0, outOfWindow: 0, upgradedAfterHalt: 0, upgradedWhilePaused: 0 };
  return { ...duringUpgrade, overConcurrency: 0, gatesSkipped: 0, falseHalts: 0, missedHalts: 0, notUpgraded: 0 };
}

/** Records when each member changed its version, and judges that without the operator's code or progress counts. */
export class UpgradeRecord {
  readonly violations = noViolations();
  private readonly members: readonly Member[];
  private readonly readyAt = new Map<Member, number>();
  private readonly excluded = new Set<Member>();

  constructor(members: readonly Member[]) {
    this.members = members;
  }

  get upgraded(): number {
    return this.readyAt.size;
  }

  /** Returns when the member is ready on the new version, or undefined if it still runs the old one. */
  readyTimeOf(member: Member): number | undefined {
    return this.readyAt.get(member);
  }

  recordUpgrade(member: Member, { spec, status }: FleetUpgrade, nowMs: number): void {
    const { violations } = this;
    const earlier = [...this.readyAt].filter(([one]) => !this.excluded.has(one));
    if (member.policy !== 'fleet') violations.pinnedTouched++;
    if (member.windows?.some((window) => isOpen(window, nowMs)) === false) violations.outOfWindow++;
    if (status?.failure !== undefined) violations.upgradedAfterHalt++;
    if (spec.paused) violations.upgradedWhilePaused++;
    if (earlier.filter(([, ms]) => ms > nowMs).length >= spec.maxConcurrent) violations.overConcurrency++;
    const ofKind = earlier.filter(([{ kind }]) => kind === member.kind);
    const total = this.eligible().filter(({ kind }) => kind === member.kind).length;
    const opensWave = spec.waves.some((percent) => Math.ceil((total * percent) / 100) === ofKind.length);
    // Condition times have whole seconds. Excluding a member moves the wave boundaries, so later ones are not judged.
    const isSoaked = ofKind.every(([, ms]) => ms + (spec.soakSeconds - 1) * 1_000 <= nowMs);
    if (opensWave && !isSoaked && this.excluded.size === 0) violations.gatesSkipped++;
    this.readyAt.set(member, nowMs + member.rolloutMs);
  }

  /** Records a halt, and that the administrator excludes the member that it names. */
  recordHalt(member: Member): void {
    if (this.readyAt.get(member) !== Number.POSITIVE_INFINITY) this.violations.falseHalts++;
    this.excluded.add(member);
  }

  close(): Violations {
    const left = this.eligible();
    const notUpgraded = left.filter((member) => !this.readyAt.has(member)).length;
    const missedHalts = left.filter((member) => this.readyAt.get(member) === Number.POSITIVE_INFINITY).length;
    return { ...this.violations, notUpgraded, missedHalts };
  }

  private eligible(): Member[] {
    return this.members.filter((member) => member.policy === 'fleet' && !this.excluded.has(member));
  }
}
