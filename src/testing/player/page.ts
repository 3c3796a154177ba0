import type { Recording } from './recording.ts';
import { PLAYER_SCRIPT } from './script.ts';

const STYLE = `
:root { color-scheme: light dark; --back: #fff; --text: #1c2024; --soft: #667; --line: #e3e5e9; --panel: #f5f6f8; --mark: #d6336c;
  --leading: #4c8dff; --following: #58b368; --observing: #3fb1b5; --looking: #f0b429; --starting: #c9b6f2; --down: #b9bec6; --stopped: #b9bec6;
  --bad: #d92d20; --fault: #f7a8a0; --pause: #1c202499; --disk: #8a63d2; --message: #778; }
@media (prefers-color-scheme: dark) { :root { --back: #15181c; --text: #e6e8eb; --soft: #9aa3ad; --line: #2b3036; --panel: #1e2227; --mark: #ff7eb0;
  --leading: #3a6fd0; --following: #38804a; --observing: #2b8285; --looking: #a97c12; --starting: #6f5ba8; --down: #4a515a; --stopped: #4a515a;
  --bad: #ff6b5e; --fault: #8a3a34; --pause: #e6e8eb99; --disk: #a98be8; --message: #8b95a1; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 1500px; padding: 12px; background: var(--back); color: var(--text); font: 15px/1.4 system-ui, sans-serif; }
h1 { font-size: 1.15rem; margin: 0 0 4px; }
p { margin: 4px 0; }
.rule { color: var(--bad); font-weight: 600; overflow-wrap: anywhere; white-space: pre-wrap; max-height: 8em; overflow: auto; }
.soft { color: var(--soft); }
ul { margin: 4px 0; padding: 0; list-style: none; max-height: 7em; overflow: auto; }
canvas { display: block; width: 100%; touch-action: pan-y; cursor: crosshair; }
#map { border: 1px solid var(--line); margin: 8px 0; touch-action: none; }
#now { background: var(--panel); border-left: 4px solid var(--mark); padding: 8px 10px; margin: 8px 0; min-height: 3.7em; overflow-wrap: anywhere; }
.bar { display: flex; flex-wrap: wrap; gap: 6px; align-items: center; position: sticky; top: 0; z-index: 1; background: var(--back); padding: 6px 0; }
button, input[type=search] { font: inherit; color: inherit; background: var(--panel); border: 1px solid var(--line); border-radius: 6px; padding: 7px 12px; min-height: 40px; }
input[type=search] { flex: 1 1 140px; min-width: 0; }
li button { padding: 2px 8px; min-height: 28px; margin: 1px 6px 1px 0; }
label { display: inline-flex; gap: 6px; align-items: center; min-height: 40px; }
:focus-visible { outline: 2px solid var(--mark); outline-offset: 1px; }
.parts { display: grid; grid-template-columns: minmax(0, 1fr) auto; gap: 12px; align-items: start; }
#story { height: 46vh; min-height: 220px; overflow-y: auto; position: relative; border: 1px solid var(--line); font: 13px/26px ui-monospace, monospace; }
.space { position: relative; }
.row { position: absolute; left: 0; right: 0; height: 26px; white-space: nowrap; overflow: hidden; text-overflow: ellipsis; cursor: pointer; padding: 0 8px; }
.row span:first-child { color: var(--soft); display: inline-block; width: 5.5em; }
.row span:nth-child(2) { display: inline-block; width: 6.5em; overflow: hidden; vertical-align: top; }
.detail { color: var(--soft); }
.bad { color: var(--bad); }
.now { background: var(--panel); box-shadow: inset 3px 0 var(--mark); color: var(--text); }
table { border-collapse: collapse; font-size: 13px; }
caption { text-align: left; font-weight: 600; padding: 4px 0; }
th, td { text-align: left; padding: 4px 10px 4px 0; white-space: nowrap; }
td:first-child { border-left: 6px solid var(--line); padding-left: 8px; }
tr.leading td:first-child { border-color: var(--leading); } tr.following td:first-child { border-color: var(--following); }
tr.looking td:first-child { border-color: var(--looking); } tr.observing td:first-child { border-color: var(--observing); }
tr.starting td:first-child { border-color: var(--starting); }
.legend { display: flex; flex-wrap: wrap; gap: 2px 14px; font-size: 12px; color: var(--soft); }
.legend i { display: inline-block; width: 12px; height: 8px; margin-right: 5px; }
@media (max-width: 800px) { .parts { grid-template-columns: minmax(0, 1fr); } .row span:first-child { width: 4.8em; } .row span:nth-child(2) { width: 5.6em; }
  table { font-size: 12px; } th, td { padding-right: 6px; } td:first-child { padding-left: 5px; } .bar { position: static; } }
`;

const LEGEND = [
  'leading',
  'following',
  'observing',
  'looking',
  'starting',
  'down',
  'disk',
  'message',
  'pause',
  'fault',
];
const NAMES: Readonly<Record<string, string>> = {
  disk: 'disk write',
  pause: 'event loop blocked',
  message: 'message',
  bad: 'lost',
};

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

/** A recorded run as one self-contained HTML file. */
export function playerPage(run: Recording): string {
  const failed = run.failure === null ? '' : `<p class="rule">${escaped(run.failure)}</p>`;
  const whole = `${run.events.toLocaleString('en')} steps in ${(run.simulatedMs / 1000).toFixed(3)} simulated seconds, digest ${run.digest}.`;
  const part =
    run.dropped === 0
      ? ''
      : ` Only the last ${run.story.length.toLocaleString('en')} of ${(run.dropped + run.story.length).toLocaleString('en')} events are shown.`;
  const other = run.isSame
    ? ''
    : '<p class="rule">This run differs from the requested one: the code under test takes time or random numbers from outside the simulation.</p>';
  const faults = run.faults
    .map(
      ([begin, , line, text]) =>
        `<li><button data-line="${line}">${(begin / 1000).toFixed(3)} s</button> ${escaped(text)}</li>`,
    )
    .join('');
  const legend = [...LEGEND, 'bad']
    .map((name) => `<span><i style="background:var(--${name})"></i>${NAMES[name] ?? name}</span>`)
    .join('');
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
<title>Seed ${run.seed}${run.failure === null ? '' : ': failed'}</title><style>${STYLE}</style></head><body>
<h1>Seed ${run.seed} ${run.failure === null ? 'passed' : 'failed'}</h1>${failed}${other}
<p class="soft">${whole}${part}</p><ul id="faults" aria-label="Faults">${faults}</ul>
<canvas id="map" role="img" aria-label="The whole run. Click to jump to a time."></canvas>
<canvas id="lanes" role="img" aria-label="Servers, messages and disks over time. The list below has the same information."></canvas>
<div class="legend">${legend}</div>
<p id="now" aria-live="polite"></p>
<div class="bar"><button id="first">First</button><button id="back">Back</button><button id="play">Play</button><button id="next">Next</button><button id="last">Last</button>
<button id="closer" aria-label="Zoom in">+</button><button id="wider" aria-label="Zoom out">&minus;</button>
<input id="search" type="search" placeholder="Find" aria-label="Find in the trace"><label><input id="messages" type="checkbox" checked> messages</label><span id="found" class="soft"></span></div>
<div class="parts"><div id="story" role="listbox" tabindex="0" aria-label="Trace"></div>
<table><caption>After this event, log and tree up to</caption><thead><tr><th>server</th><th>role</th><th>epoch</th><th>log</th><th>tree</th></tr></thead><tbody id="states"></tbody></table></div>
<p class="soft">Keys: arrows for one event, Page Up and Page Down for twenty, Home, End, space to play, + and - to zoom, / to find.</p>
<script id="run" type="application/json">${JSON.stringify(run).replaceAll('<', '\\u003c')}</script>
<script>
${PLAYER_SCRIPT}
</script></body></html>
`;
}
