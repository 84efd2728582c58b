// The open row of a node, from which an operator drains or evicts it.
import { useState } from 'preact/hooks';
import { callOnce } from '../net/api.js';
import { may } from '../net/rights.js';
import { Question } from '../ui/dialogs.js';
import { bytes, duration, number } from '../ui/format.js';
import { html } from '../ui/html.js';
import { report } from '../ui/notices.js';
import { Chart, TRAFFIC_LINES } from './charts.js';
import { holdsData, isAway } from './state.js';
import { releaseOf } from './upgrade.js';

const ANSWER_LINES = [{ field: 'slowMillis', name: 'Slowest 1 %' }];

const DRAIN = {
  verb: 'Drain', button: 'Drain…', method: 'POST', route: 'drain',
  outcome: 'It hands its share to the other nodes and then leaves the cluster. Every file keeps its replicas meanwhile. '
    + 'Switch it off only when it is shown as gone.',
};
const EVICT = {
  verb: 'Evict', button: 'Evict now…', method: 'POST', route: 'evict',
  outcome: 'The other nodes stop waiting for it, take over its share and rebuild its replicas. '
    + 'If it comes back, it joins again, and the data moves once more.',
};
const KEEP = { button: 'Stop draining', method: 'DELETE', route: 'drain' };

export const NodeDetails = ({ state, member, close }) => html`
  <div class="node-more">
    <dl>
      ${Object.entries(factsOf(member, state)).map(([name, value]) => html`
        <div><dt>${name}</dt><dd>${value || '–'}</dd></div>`)}
    </dl>
    <div class="node-charts">
      <${Chart} title="Traffic" height=${92} points=${member.points} lines=${TRAFFIC_LINES}/>
      <${Chart} title="Answer time" height=${92} points=${member.points} lines=${ANSWER_LINES}
        format=${millis => `${Number(millis.toFixed(1))} ms`}/>
    </div>
    <div class="row-does">
      ${holdsData(member) && may('operate') && html`<${Action} member=${member}/>`}
      <button class="quiet" onClick=${close}>Close</button>
    </div>
  </div>`;

function factsOf({ id, address, version, weight, chunks, contact, compression }, { self, upgrade }) {
  const announced = upgrade?.members.find(member => member.id === id);
  const silentSeconds = id === self ? 0 : contact?.sinceHeardMillis / 1000;
  return {
    'Address': html`<span class="code">${address.host}${address.httpPort > 0 && `:${address.httpPort}`}</span>`,
    'Release': (announced && releaseOf(announced)) ?? version,
    'Weight': weight,
    'Chunks': chunks >= 0 && number(chunks),
    ...compression && { 'Compression': compressionOf(compression) },
    'Last heard': silentSeconds < 2 ? 'just now' : contact && `${duration(silentSeconds)} ago`,
    'Round trip': contact?.roundTripMicros && `${(contact.roundTripMicros / 1000).toFixed(2)} ms`,
  };
}

function compressionOf({ savedBytes, pendingBytes, obstacle, progress }) {
  const pending = pendingBytes > 0 && `${bytes(pendingBytes)} pending`;
  const state = progress.state !== 'waiting' && progress.state;
  return [`${bytes(savedBytes)} saved`, pending, obstacle || state].filter(Boolean).join(', ');
}

function Action({ member }) {
  // The dialog keeps its question, even if the node changes its state meanwhile.
  const [asked, ask] = useState(null);
  const action = (isAway(member) && EVICT) || (member.role === 'draining' ? KEEP : DRAIN);
  const close = agrees => {
    ask(null);
    if (agrees) perform(asked, member);
  };
  if (member.removable === false && action !== KEEP && !asked) {
    return member.owner && html`<span class="faint">Too few nodes would remain without this one. Add a node first.</span>`;
  }
  return html`
    <button onClick=${() => (action.outcome ? ask(action) : perform(action, member))}>${action.button}</button>
    ${asked && html`
      <${Question} title="${asked.verb} ${member.label}?" text=${asked.outcome} action=${asked.verb}
        close=${close}/>`}`;
}

function perform({ method, route }, member) {
  callOnce(method, `/v1/cluster/members/${member.id}/${route}`)
    .catch(problem => report(problem.kind === 'precondition-failed' ? new Error(problem.detail) : problem));
}
