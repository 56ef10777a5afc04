import { formatDuration } from '../plugin/duration.ts';
import { hasProblem, type State } from '../status/assess.ts';
import { type Finding, isProblem, withFlags } from '../status/finding.ts';
import { details } from './details.ts';
import { badge, facts, type Tone } from './elements.ts';
import { type Content, type Html, html } from './html.ts';
import type { Entry, Reading, Section } from './snapshot.ts';

const MAX_CARDS_PER_SECTION = 50;
/** Causes come first, and an outage has many findings that follow from them. */
const MAX_FINDINGS = 2;

const tones: Readonly<Record<State, Tone>> = {
  Ready: 'good',
  Starting: 'busy',
  Progressing: 'busy',
  Hibernated: 'idle',
  Standby: 'idle',
  Demoted: 'idle',
  Expired: 'idle',
  Unknown: 'idle',
  Degraded: 'bad',
  Unavailable: 'bad',
};

export interface PageOptions {
  readonly context: string;
  /** '' stands for all namespaces. */
  readonly namespace: string;
  /** Flags that direct a suggested command to the cluster that the page shows. */
  readonly clusterFlags: readonly string[];
  /** Text that the `namespace/name` of a resource must contain. */
  readonly filter: string;
  readonly nowMs: number;
}

export function renderPage(reading: Reading, options: PageOptions): Html {
  const { context, namespace, filter, nowMs } = options;
  const { sections: all = [], notChecked = [] } = reading.snapshot ?? {};
  const sections = all.map((section) => applyFilter(section, filter));
  return html`<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>Sluice · ${context}</title>
  <link rel="stylesheet" href="/style.css">
  <script type="module" src="/refresh.js"></script>
</head>
<body>
  <header>
    <h1>Sluice</h1>
    <p id="scope">Context ${context} · ${namespace === '' ? 'all namespaces' : `namespace ${namespace}`}</p>
    <form role="search">
      <input type="search" name="filter" value="${filter}" aria-label="Namespace or name" placeholder="Namespace or name">
      <button>Filter</button>
    </form>
    <label><input type="checkbox" id="live" checked>Live</label>
  </header>
  <main>
    <p id="disconnected" class="notice bad" role="alert" hidden>This page is out of date. Check that "kubectl sluice dashboard" is still running.</p>
    <div id="resources">
      ${outageNotice(reading, nowMs)}
      ${renderProblems(sections, options)}
      ${sections.map((section) => renderSection(section, options))}
      ${notChecked.length > 0 && html`<p class="muted">Not checked: ${notChecked.join(', ')}.</p>`}
    </div>
  </main>
</body>
</html>`;
}

function outageNotice({ snapshot, failure }: Reading, nowMs: number): Content {
  if (failure === undefined) return undefined;
  // The age is outside the alert, because a screen reader would announce each change.
  const age = snapshot && `Showing the state of ${formatDuration(nowMs - snapshot.readAtMs)} ago.`;
  return html`<p id="outage" class="notice bad"><span role="alert">Cannot read the cluster: ${failure}.</span> ${age}</p>`;
}

function applyFilter(section: Section, filter: string): Section {
  const text = filter.trim().toLowerCase();
  const entries = section.entries.filter(({ assessment: { namespace, name } }) =>
    `${namespace}/${name}`.includes(text),
  );
  return { ...section, entries };
}

function renderProblems(sections: readonly Section[], options: PageOptions): Content {
  const problems = sections.flatMap(({ entries }) => entries).filter(({ assessment }) => hasProblem(assessment));
  if (problems.length === 0) return undefined;
  const count = problems.length === 1 ? '1 resource' : `${problems.length} resources`;
  return html`<section><h2>Problems <small>${count}</small></h2>${renderCards(problems, options)}</section>`;
}

function renderSection({ kind, entries, forbidden }: Section, options: PageOptions): Html {
  if (forbidden !== undefined) {
    const hint = options.namespace === '' && ' Try --namespace instead of --all-namespaces.';
    return html`<section><h2>${kind}s</h2><p class="notice idle">Permission denied: ${forbidden}.${hint}</p></section>`;
  }
  const others = entries.filter(({ assessment }) => !hasProblem(assessment));
  const problems = entries.length - others.length;
  const count = `${entries.length || 'None'} ${options.filter.trim() ? 'matching' : 'found'}`;
  return html`<section>
    <h2>${kind}s <small>${count}${problems > 0 && `, ${problems} listed under Problems`}</small></h2>
    ${renderCards(others, options)}
  </section>`;
}

function renderCards(entries: readonly Entry[], options: PageOptions): Html {
  const shown = entries.toSorted((a, b) => urgency(b) - urgency(a)).slice(0, MAX_CARDS_PER_SECTION);
  const omitted = entries.length - shown.length;
  return html`<div class="cards">${shown.map((entry) => renderCard(entry, options))}</div>
    ${omitted > 0 && html`<p class="muted">${omitted} more not shown. Use the filter to find them.</p>`}`;
}

function urgency({ assessment: { state } }: Entry): number {
  return state === 'Unavailable' ? 2 : Number(tones[state] === 'busy');
}

function renderCard({ resource, assessment }: Entry, { clusterFlags, nowMs }: PageOptions): Html {
  const { kind, namespace, name, version, state, findings } = assessment;
  const { release, wave, upgraded, skipped } = assessment.details;
  const others = new Set(findings.slice(MAX_FINDINGS).map(({ reason }) => reason));
  return html`<article aria-label="${kind} ${namespace}/${name}">
    <header><h3><span>${namespace && `${namespace}/`}</span>${name}</h3>${hasProblem(assessment) && html`<span class="muted">${kind}</span>`}${release && badge('idle', String(release))}${badge(tones[state], state)}</header>
    ${findings.slice(0, MAX_FINDINGS).map((finding) => renderFinding(withFlags(finding, clusterFlags)))}
    ${others.size > 0 && html`<p class="muted">Also reported: ${[...others].join(', ')}.</p>`}
    ${resource === undefined ? facts({ Version: version, Wave: wave, Upgraded: upgraded, Skipped: skipped }) : details(resource, nowMs)}
  </article>`;
}

function renderFinding(finding: Finding): Html {
  const { reason, message, nextStep, commands } = finding;
  if (!isProblem(finding)) return html`<p class="muted">${message}</p>`;
  const lines = commands.map((command) => html`<code>${command}</code>`);
  return html`<p class="notice bad"><strong>${reason}:</strong> ${message}<br>${nextStep}${lines}</p>`;
}
