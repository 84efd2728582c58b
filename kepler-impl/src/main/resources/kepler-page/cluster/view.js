// The Cluster view: one sentence, the work, the nodes, the ring, and what has happened.
import { useMemo, useState } from 'preact/hooks';
import { clock } from '../ui/format.js';
import { html } from '../ui/html.js';
import { useStore } from '../ui/store.js';
import { Chart, TRAFFIC_LINES, totalTraffic } from './charts.js';
import { Followers, followed, UnsavedBuckets } from './followers.js';
import { headlineOf } from './headline.js';
import { Nodes } from './nodes.js';
import { Ring } from './ring.js';
import { cluster } from './state.js';
import { UnreadableFiles } from './unreadable.js';
import { Upgrade } from './upgrade.js';
import { DrainCheck, Work, workOf } from './work.js';

export function ClusterView() {
  const state = useStore(cluster);
  const { followers, problem, isKnown: knowsFollowers } = useStore(followed);
  const [chosen, choose] = useState(null);
  const work = workOf(state);
  const shared = { state, work, chosen, toggle: id => choose(before => (before === id ? null : id)) };
  const isKnown = state.members.some(member => member.id === state.self);
  const isDraining = state.members.some(member => member.role === 'draining');
  const height = work || chosen ? 150 : 230;
  const figures = useMemo(() => html`<${Nodes} ...${shared}/><${Traffic} ...${state} height=${height}/>`,
    [state.members, chosen, height]);
  return html`
    <main class="cluster" id="main" tabindex="-1">
      <div class="say">
        <${Headline} ...${headlineOf({ ...state, followers })}/>
        ${state.repair?.missingFiles > 0 && html`<${UnreadableFiles} count=${state.repair.missingFiles}/>`}
        <${Upgrade} upgrade=${state.upgrade}/>
        ${state.s3Uri && html`<p class="upgrade s3">S3 endpoint of this node: <code>${state.s3Uri}</code></p>`}
        ${knowsFollowers && html`<${UnsavedBuckets} followers=${followers}/>`}
        ${work ? html`<${Work} ...${shared}/>` : isDraining && html`<${DrainCheck}/>`}
        ${isKnown && html`<${Followers} ...${{ followers, problem }}/>`}
        ${isKnown && figures}
      </div>
      ${isKnown && html`<div class="show"><${Ring} ...${shared}/><${Events} log=${state.log}/></div>`}
    </main>`;
}

/** The figures in the text change each second. So only a new heading has a screen reader read both. */
const Headline = ({ tone, title, text, command }) => html`
  <div class="headline ${tone}" role="status">
    <h1>${title}</h1>
    <p aria-live="off">${text}</p>
    ${command && html`<pre class="code">${command}</pre>`}
  </div>`;

function Traffic({ members, log, height }) {
  // All members get their new points together.
  const points = useMemo(() => totalTraffic(members), [members[0].points]);
  const flags = log.filter(entry => entry.tone !== 'plain').reverse(); // the newest one lies on top
  return html`<${Chart} title="All traffic" lines=${TRAFFIC_LINES} ...${{ points, flags, height }}/>`;
}

const Events = ({ log }) => useMemo(() => html`
  <section class="events" aria-labelledby="events-title">
    <header><h2 id="events-title">Events</h2></header>
    <ol tabindex="0" aria-label="Events, newest first">
      ${log.map(entry => html`
        <li key=${entry} class=${entry.tone}>
          <time datetime=${entry.at}>${clock(entry.at)}</time>
          <span><b>${entry.label}</b> ${entry.text}</span>
        </li>`)}
    </ol>
  </section>`, [log]);
