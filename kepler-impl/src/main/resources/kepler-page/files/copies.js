// Shows where the copies of a file are: a row for each node if there are few, else a cell for each chunk.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { cluster } from '../cluster/state.js';
import { clusterMillis } from '../net/api.js';
import { backoffMillis } from '../net/waiting.js';
import { byName, bytes, duration, number, plural } from '../ui/format.js';
import { useLoaded } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { useStore } from '../ui/store.js';
import { liveCopies, loadCopies } from './calls.js';

const MAX_ROWS = 8;
const MAX_MARKS = 400;

/** As in files.css. */
const CELLS_PER_LINE = 25;

const TROUBLE = {
  unknown: 'does not answer',
  unconfirmed: 'not confirmed',
  quarantine: 'damaged',
  none: 'missing',
  trash: 'missing',
};

const memberOf = id => cluster.state.members.find(member => member.id === id) ?? { label: id.slice(0, 8) };
const byLabel = (a, b) => byName(memberOf(a).label, memberOf(b).label);
const lacksCopies = chunk => liveCopies(chunk).length < chunk.copies.length;
const worstOf = chunks => chunks.reduce((a, b) => (liveCopies(b).length < liveCopies(a).length ? b : a));
const least = (items, valueOf) => items.reduce((value, item) => Math.min(value, valueOf(item)), Infinity);

/** Returns null if a copy was never checked. */
function sinceOldestCheck(copies) {
  const oldest = least(copies, copy => Date.parse(copy.verifiedAt));
  return Number.isFinite(oldest) ? duration(Math.max(1, (clusterMillis() - oldest) / 1000)) : null;
}

const Holders = ({ copies }) => copies.toSorted((a, b) => byLabel(a.node, b.node)).map(({ node, state }, index) => [
  index > 0 && (index === copies.length - 1 ? ' and ' : ', '),
  html`<b class="nowrap ${TROUBLE[state] ? 'warn-text' : ''}">${memberOf(node).label}</b>`,
  TROUBLE[state] && ` (${TROUBLE[state]})`,
]);

function shortage(short, total) {
  const fewest = liveCopies(worstOf(short)).length;
  const worst = short.filter(chunk => liveCopies(chunk).length === fewest);
  const copies = ['no replica', 'one replica', 'two replicas'][fewest] ?? `${fewest} replicas`;
  const isAway = worst.some(chunk => chunk.copies.some(copy => copy.state === 'unknown'));
  const away = fewest === 2
    ? 'The third belongs on a node that does not answer.'
    : 'Bring back the nodes that are away.';
  const missing = fewest > 0 ? 'The cluster makes the others.' : 'Upload the file again.';
  const count = `${number(worst.length)} of ${plural(total, 'chunk')} ${worst.length === 1 ? 'has' : 'have'}`;
  return html`<b class="warn-text">${count} ${copies} within reach.</b> ${isAway ? away : missing}`;
}

function summaryOf(chunks) {
  const short = chunks.filter(lacksCopies);
  if (short.length > 0) return shortage(short, chunks.length);
  const nodes = plural(least(chunks, chunk => chunk.copies.length), 'node');
  const zones = least(chunks, chunk => new Set(chunk.copies.map(copy => memberOf(copy.node).zone)).size);
  const age = sinceOldestCheck(chunks.flatMap(liveCopies));
  return `${plural(chunks.length, 'chunk')}, ${chunks.length > 1 ? 'each ' : ''}on ${nodes}`
    + `${zones > 1 ? ` in ${zones} zones` : ''}. `
    + (age ? `All hashes were checked within the last ${age}.` : '');
}

/** The chunks that get a mark. In a large file, each is the worst of its neighbours. */
function marksOf(chunks) {
  const step = Math.ceil(chunks.length / MAX_MARKS);
  const length = Math.ceil(chunks.length / step);
  return Array.from({ length }, (_, mark) => worstOf(chunks.slice(mark * step, (mark + 1) * step)));
}

/** A copy that is out of reach has half the height, so that colour is not the only sign. */
function NodeRow({ node, marks, chosen }) {
  const width = 100 / marks.length;
  const { label, state } = memberOf(node);
  const draw = (chunk, index) => {
    const copy = chunk.copies.find(each => each.node === node);
    const [style, height] = copy?.state === 'live' ? ['here', 10] : ['away', 5];
    return copy && html`
      <rect class=${index === chosen && marks.length > 1 ? 'chosen' : style} data-mark=${index}
        x=${index * width} y=${10 - height} width=${width - Math.min(1, width / 5)} height=${height}/>`;
  };
  return html`
    <div class="map-row">
      <span class="map-name ${state}">${label}</span>
      <svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">${marks.map(draw)}</svg>
    </div>`;
}

const Cells = ({ marks, chosen }) => marks.map((chunk, index) =>
  html`<i class="${lacksCopies(chunk) ? 'short' : ''} ${index === chosen ? 'chosen' : ''}" data-mark=${index}></i>`);

const ChunkLine = ({ chunk, position }) => html`
  <p class="chunk" aria-live="polite">
    <span class="num">Chunk ${number(position)}</span>, ${chunk.sizeBytes && `${bytes(chunk.sizeBytes)}, `}
    <span class="code">${chunk.id.slice(0, 8)}…</span><br/>
    ${lacksCopies(chunk) ? 'belongs on' : 'on'} <${Holders} copies=${chunk.copies}/>
    ${sinceOldestCheck(liveCopies(chunk)) && `; checked ${sinceOldestCheck(liveCopies(chunk))} ago`}
  </p>`;

function ChunkMap({ chunks, isComplete }) {
  const [chosen, setChosen] = useState(0);
  const [marks, summary] = useMemo(() => [marksOf(chunks), summaryOf(chunks)], [chunks]);
  const nodes = [...new Set(marks.flatMap(chunk => chunk.copies.map(copy => copy.node)))].sort(byLabel);
  const hasRows = nodes.length <= MAX_ROWS;
  const point = ({ target }) => setChosen(Number(target.dataset.mark ?? chosen));
  const move = event => {
    const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -CELLS_PER_LINE, ArrowDown: CELLS_PER_LINE }[event.key];
    if (!step) return;
    event.preventDefault();
    setChosen(Math.max(0, Math.min(marks.length - 1, chosen + step)));
  };
  return html`
    <p>${!isComplete && 'This is only the beginning of the file. '}${summary}</p>
    <div class="map ${hasRows ? '' : 'cells'}" tabindex="0" role="group" aria-label="Chunks. Arrow keys choose one."
      onKeyDown=${move} onPointerOver=${point}>
      ${hasRows
        ? nodes.map(node => html`<${NodeRow} ...${{ node, marks, chosen }}/>`)
        : html`<${Cells} marks=${marks} chosen=${chosen}/>`}
    </div>
    <${ChunkLine} chunk=${marks[chosen]} position=${chunks.indexOf(marks[chosen]) + 1}/>`;
}

/** Loads the copies of a file. It asks again when a member changes its state, and ever more rarely while some lack. */
function useCopies(file) {
  const memberStates = useStore(cluster, state => state.members.map(member => member.state).join());
  const [round, setRound] = useState(0);
  const result = useLoaded(signal => loadCopies(file, signal), [memberStates, round]);
  useEffect(() => {
    if (!result.value || ![result.value.name, ...result.value.chunks].some(lacksCopies)) return undefined;
    const timer = setTimeout(() => setRound(round + 1), backoffMillis(round + 1));
    return () => clearTimeout(timer);
  }, [result]);
  return result;
}

export function Copies({ file }) {
  const { value, error } = useCopies(file);
  return html`
    <section class="copies">
      <h3>Replicas</h3>
      ${!value && html`<p>${error?.message ?? 'Asking the nodes…'}</p>`}
      ${value && (value.chunks.length > 0
        ? html`<${ChunkMap} ...${value}/>`
        : html`<p>Small files are kept with their name, on <${Holders} copies=${value.name.copies}/>.</p>`)}
    </section>`;
}
