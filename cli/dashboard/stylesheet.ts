export const STYLESHEET = `
:root {
  color-scheme: light dark;
  --page: light-dark(#f3f5f8, #0f141b);
  --card: light-dark(#ffffff, #19212c);
  --line: light-dark(#dce2ea, #303b4a);
  --text: light-dark(#18222f, #e6ebf2);
  --muted: light-dark(#556274, #a0adbf);
  --good: light-dark(#116b39, #6bd598);
  --busy: light-dark(#1558c0, #86b7ff);
  --bad: light-dark(#b3202c, #ff9b9b);
}
* { box-sizing: border-box; margin: 0; }
body { background: var(--page); color: var(--text); font: 0.875rem/1.45 Inter, system-ui, sans-serif; }
body > header, main { padding: 0.875rem clamp(0.75rem, 3vw, 1.75rem); }
body > header { background: var(--card); border-bottom: 1px solid var(--line); }
header, form, label { display: flex; flex-wrap: wrap; align-items: center; gap: 0.5rem; }
h1 { margin-right: 0.75rem; color: var(--busy); font-size: 1.25rem; }
h2 { margin-bottom: 0.5rem; font-size: 1rem; }
h3 { font-size: 1rem; }
h3, #scope { margin-right: auto; }
h2 small, h3 span, #scope, dt, th, .muted { color: var(--muted); font-weight: 400; }
h2 small { margin-left: 0.5rem; font-size: 0.8125rem; }
h3, p, dd { overflow-wrap: anywhere; }
input, button { padding: 0.25rem 0.625rem; border: 1px solid var(--muted); border-radius: 6px; font: inherit; }
input, button { background: var(--card); color: inherit; }
section { margin-bottom: 1.25rem; }
.cards { display: grid; gap: 0.875rem; grid-template-columns: repeat(auto-fit, minmax(min(34rem, 100%), 1fr)); }
article { padding: 0.875rem 1rem; border: 1px solid var(--line); border-radius: 10px; background: var(--card); }
article > * + *, .cards + p, .notice + * { margin-top: 0.625rem; }
.good { --tone: var(--good); }
.busy { --tone: var(--busy); }
.bad { --tone: var(--bad); }
.idle { --tone: var(--muted); }
.badge, .notice { background: color-mix(in srgb, var(--tone) 10%, var(--card)); }
.badge { padding: 0.125rem 0.625rem; border-radius: 1rem; color: var(--tone); font-size: 0.75rem; font-weight: 600; }
.notice { padding: 0.5rem 0.75rem; border-radius: 6px; }
.notice code { display: block; margin-top: 0.25rem; font: 0.75rem/1.5 ui-monospace, 'DejaVu Sans Mono', monospace; }
[role='alert'] { color: var(--tone); font-weight: 600; }
#disconnected, #outage { position: sticky; top: 0; }
dl { display: flex; flex-wrap: wrap; gap: 0.5rem 1.75rem; }
dt, th { font-size: 0.75rem; }
dd { font-weight: 500; }
.scroll { overflow-x: auto; }
table { width: 100%; border-collapse: collapse; }
th, td { padding: 0.3125rem 0.75rem 0.3125rem 0; text-align: left; white-space: nowrap; }
td { border-top: 1px solid var(--line); }
progress { width: 5rem; height: 0.375rem; margin-right: 0.5rem; border: 0; vertical-align: middle; appearance: none; }
progress { overflow: hidden; border-radius: 1rem; background: var(--line); }
::-webkit-progress-bar { background: none; }
::-webkit-progress-value { background: var(--busy); }
::-moz-progress-bar { background: var(--busy); }
time, .badge { white-space: nowrap; }
/* A number that is cut off is misread, so the tables must fit a phone. */
@media (width < 36rem) {
  th, td { padding-right: 0.5rem; white-space: normal; }
  progress { display: none; }
}
`;
