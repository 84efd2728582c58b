// The table of nodes. It has all the facts of the ring.
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { byName, bytes, percent, plural, sum } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Spacer, rowHeight, useVisibleRows } from '../ui/visible-rows.js';
import { Icon, SearchField } from '../ui/widgets.js';
import { Sparkline, TRAFFIC_LINES, peakOf } from './charts.js';
import { NodeDetails } from './node-details.js';
import { isPresent, worstFirst } from './state.js';

const MAX_NODES_WITHOUT_SEARCH = 8;

/** The open row is at most as high as so many others. */
const OPEN_ROW_HEIGHT = 14;

const answerMillis = member => (member.state === 'alive' && member.points.at(-1)?.slowMillis) || 0;
const largestFirst = valueOf => ({ direction: 'descending', compare: (one, other) => valueOf(other) - valueOf(one) });

const COLUMNS = [
  { name: 'Node', direction: 'ascending', compare: () => 0 },
  { name: 'State', direction: 'ascending', compare: worstFirst },
  { name: 'Zone', kind: 'wide' },
  { name: 'Share', kind: 'right', ...largestFirst(member => member.share) },
  { name: 'Disk', ...largestFirst(member => member.fullness) },
  { name: 'Traffic', kind: 'wide' },
  { name: 'Latency', kind: 'right wide', ...largestFirst(answerMillis) },
];

export function Nodes({ state, chosen, toggle }) {
  const [search, setSearch] = useState('');
  const isLong = state.members.length > MAX_NODES_WITHOUT_SEARCH;
  const wanted = isLong ? search.trim().toLowerCase() : '';
  const found = state.members.filter(({ label, zone, word }) => `${label} ${zone} ${word}`.toLowerCase()
    .includes(wanted));
  return html`
    <section class="nodes ${isLong ? 'long' : ''}" aria-labelledby="nodes-title">
      <header>
        <h2 id="nodes-title">${plural(state.members.filter(isPresent).length, 'node')}</h2>
        <${Compression} members=${state.members}/>
        ${isLong && html`<${Search} ...${{ search, setSearch }}/>`}
      </header>
      <${Table} ...${{ state, found, chosen, toggle }}/>
      ${found.length === 0 && html`<p class="faint" role="status">No node matches “${search}”.</p>`}
    </section>`;
}

function Compression({ members }) {
  const all = members.map(member => member.compression).filter(Boolean);
  const saved = sum(all, node => node.savedBytes);
  const pending = sum(all, node => (node.enabled ? node.pendingBytes : 0));
  return all.length > 0 && html`
    <span class="faint num">Compression saves ${bytes(saved)}${pending > 0 && `, ${bytes(pending)} pending`}</span>`;
}

function Search({ search, setSearch }) {
  useLayoutEffect(() => {
    const focusOnSlash = event => {
      if (event.key !== '/' || event.target.matches('input')) return;
      event.preventDefault();
      document.getElementById('find-nodes').focus();
    };
    addEventListener('keydown', focusOnSlash);
    return () => removeEventListener('keydown', focusOnSlash);
  }, []);
  return html`
    <${SearchField} id="find-nodes" placeholder="Name, zone or state" label="Find nodes by name, zone or state"
      value=${search} onSearch=${setSearch}/>`;
}

function Table({ state, found, chosen, toggle }) {
  const { members } = state;
  const [order, setOrder] = useState(COLUMNS[1]);
  const rows = found.toSorted((one, other) => order.compare(one, other) || byName(one.label, other.label));
  const { box, last, first: firstIfClosed } = useVisibleRows(rows.length);
  const first = Math.max(0, firstIfClosed - (chosen ? OPEN_ROW_HEIGHT : 0));
  const busiest = () => Math.max(...members.map(member => peakOf(member.points, TRAFFIC_LINES)));
  const top = useMemo(busiest, [members[0].points]);
  useLayoutEffect(() => reveal(box.current, rows.findIndex(member => member.id === chosen)), [chosen]);
  return html`
    <div class="scroll" ref=${box}>
      <table aria-labelledby="nodes-title" aria-rowcount=${rows.length + 1}>
        <thead><tr>${COLUMNS.map(column => html`<${Heading} ...${{ column, order, setOrder }}/>`)}</tr></thead>
        <tbody onKeyDown=${moveFocus}>
          <${Spacer} rows=${first}/>
          ${rows.slice(first, last).map((member, offset) => html`
            <${Row} key=${member.id} index=${first + offset} isOpen=${member.id === chosen}
              ...${{ state, member, top, toggle }}/>`)}
          <${Spacer} rows=${rows.length - last}/>
        </tbody>
      </table>
    </div>`;
}

/** A click on the ring can choose a node that is far down in the table. */
function reveal(box, index) {
  const top = index * rowHeight();
  if (index >= 0 && (top < box.scrollTop || top > box.scrollTop + box.clientHeight / 2)) box.scrollTop = top;
}

function moveFocus(event) {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const buttons = [...event.currentTarget.querySelectorAll('th button')];
  if (!step || !buttons.includes(event.target)) return;
  event.preventDefault();
  buttons[buttons.indexOf(event.target) + step]?.focus();
}

const Heading = ({ column, order, setOrder }) => html`
  <th scope="col" class=${column.kind} aria-sort=${column === order ? column.direction : undefined}>
    ${column.compare ? html`<button onClick=${() => setOrder(column)}>${column.name}</button>` : column.name}
  </th>`;

function Row({ state, member, index, isOpen, top, toggle }) {
  const { id, points, fullness } = member;
  const isGone = member.role === 'gone';
  const close = () => {
    toggle(id);
    document.getElementById(`node-${id}`).focus();
  };
  const onKeyDown = event => isOpen && event.key === 'Escape' && !event.target.closest('dialog') && close();
  return html`
    <tr class=${isOpen ? 'open' : ''} aria-rowindex=${index + 2} onClick=${() => toggle(id)} onKeyDown=${onKeyDown}>
      <th scope="row">
        <button id="node-${id}" aria-expanded=${isOpen} title=${member.label}>${member.label}</button>
        ${id === state.self && CONNECTED}
      </th>
      <td><span class="state ${member.tone}">${member.word}</span></td>
      <td class="wide">${member.zone || '–'}</td>
      <td class="right num">${isGone ? '–' : percent(member.share)}</td>
      <td class="num">${isGone || fullness === null ? '–' : html`
        <span class="meter"><i style=${{ width: `${fullness * 100}%` }}></i></span>${percent(fullness)}`}</td>
      <td class="wide">${useMemo(() => html`<${Sparkline} points=${points} top=${top}/>`, [points, top])}</td>
      <td class="right num wide">${answerMillis(member) ? `${answerMillis(member).toFixed(1)} ms` : '–'}</td>
    </tr>
    ${isOpen && html`
      <tr class="more" onKeyDown=${onKeyDown}>
        <td colspan=${COLUMNS.length}><${NodeDetails} ...${{ state, member, close }}/></td>
      </tr>`}`;
}

const CONNECTED = html`
  <span class="you" role="img" title="The node you are connected to"><${Icon} name="here" size="15"/></span>`;
