// The list of a folder. Only the rows near the screen are in the document. Tab stops at one, and arrows move on.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { bytes, dateAndTime } from '../ui/format.js';
import { html } from '../ui/html.js';
import { announce } from '../ui/notices.js';
import { rowHeight, Spacer, useVisibleRows } from '../ui/visible-rows.js';
import { Icon } from '../ui/widgets.js';
import { isFull, loadMore } from './listing.js';
import { visible } from './names.js';

const SCREENS_AHEAD = 5;
const columnsOf = showsDeleted =>
  [['key', 'Name', ''], ['sizeBytes', 'Size', 'right'], ['modifiedAt', showsDeleted ? 'Deleted' : 'Changed', 'date']];

/** Whether keys were used last. Somebody who uses them must never be left without a focus. */
let usesKeyboard = false;
for (const type of ['keydown', 'pointerdown']) {
  addEventListener(type, () => {
    usesKeyboard = type === 'keydown';
  }, true);
}

function Head({ rows, showsDeleted, hasMore, order, chosenKeys, onOrder, onChoose }) {
  const chosen = useMemo(() => rows.filter(row => chosenKeys.has(row.key)).length, [rows, chosenKeys]);
  // "All" includes the pages that are not loaded yet, so nothing is chosen until they are.
  const [wantsAll, setWantsAll] = useState(false);
  useLayoutEffect(() => {
    if (!wantsAll) return;
    if (hasMore && !isFull()) return loadMore();
    setWantsAll(false);
    onChoose(new Set(rows.map(row => row.key)));
  }, [wantsAll, rows]);
  const chooseAll = () => (chosen > 0 ? onChoose(new Set()) : setWantsAll(!wantsAll));
  const direction = order.isDescending ? 'descending' : 'ascending';
  const sortBy = field => onOrder({ field, isDescending: field === order.field && !order.isDescending });
  return html`
    <thead><tr aria-rowindex="1">
      <th class="tick">
        <input type="checkbox" aria-label="Choose all" checked=${chosen > 0}
          indeterminate=${wantsAll || (chosen > 0 && chosen < rows.length)} onChange=${chooseAll}/>
      </th>
      ${columnsOf(showsDeleted).map(([field, title, style]) => html`
        <th scope="col" class=${style} aria-sort=${field === order.field ? direction : null}>
          <button disabled=${hasMore} title=${hasMore ? 'Scroll to the end of the list to sort it' : null}
            onClick=${() => sortBy(field)}>${title}</button>
        </th>`)}
    </tr></thead>`;
}

function toggled(keys, key) {
  const result = new Set(keys);
  if (!result.delete(key)) result.add(key);
  return result;
}

/** Scrolling draws the table again in each frame. A row that stays the same costs nothing then. */
const Row = properties => useMemo(() => drawRow(properties), Object.values(properties));

function drawRow({ entry, index, prefix, isChosen, isOpen, isTabStop, onChoose, onOpen }) {
  const name = visible(entry.key.slice(prefix.length, entry.isFolder ? -1 : undefined));
  const tabindex = isTabStop ? 0 : -1;
  const toggle = () => onChoose(keys => toggled(keys, entry.key));
  const chooseBySpace = event => {
    if (event.key !== ' ') return;
    event.preventDefault();
    if (event.type === 'keyup') return;
    toggle();
    announce(`${name} is ${isChosen ? 'not chosen' : 'chosen'}`);
  };
  return html`
    <tr class="${isOpen ? 'open' : ''} ${isChosen ? 'marked' : ''}" aria-rowindex=${index + 2} data-index=${index}>
      <td class="tick">
        <input type="checkbox" aria-label="Choose ${name}" tabindex=${tabindex} checked=${isChosen} onChange=${toggle}/>
      </td>
      <th scope="row" class="name">
        <button tabindex=${tabindex} aria-label=${entry.isFolder && `${name}, folder`}
          aria-expanded=${entry.isFolder ? null : isOpen}
          onClick=${() => onOpen(entry)} onKeyDown=${chooseBySpace} onKeyUp=${chooseBySpace}>
          <${Icon} name=${entry.isFolder ? 'folder' : 'file'}/><bdi>${name}</bdi>
        </button>
      </th>
      <td class="right num">${!entry.isFolder && bytes(entry.sizeBytes)}</td>
      <td class="date num">${!entry.isFolder && dateAndTime(entry.modifiedAt)}</td>
    </tr>`;
}

/** Moves the focus through all rows. It scrolls to a row first, and focuses it once it is drawn. */
function useRowFocus(box, rowCount) {
  const [wished, setWished] = useState(0);
  const isMoving = useRef(false);
  const current = Math.min(wished, rowCount - 1);
  useLayoutEffect(() => {
    if (!isMoving.current && !(usesKeyboard && document.activeElement === document.body)) return;
    const button = box.current.querySelector(`[data-index="${current}"] button`);
    (button ?? box.current).focus({ preventScroll: true });
    if (button) isMoving.current = false;
  });
  const onKeyDown = event => {
    const { scrollTop, clientHeight } = box.current;
    const page = Math.floor(clientHeight / rowHeight()) - 2;
    const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, End: rowCount, Home: -rowCount };
    const step = steps[event.key];
    if (!step) return;
    event.preventDefault();
    const next = Math.max(0, Math.min(rowCount - 1, current + step));
    box.current.scrollTop = Math.min(next * rowHeight(), Math.max(scrollTop, (next - page) * rowHeight()));
    isMoving.current = next !== current || event.target === box.current;
    setWished(next);
  };
  const onFocusIn = ({ target }) => setWished(Number(target.closest('tr')?.dataset.index ?? wished));
  return { current, listeners: { onKeyDown, onFocusIn } };
}

export function FileTable(properties) {
  const { rows, prefix, showsDeleted, hasMore, chosenKeys, openKey, onChoose, onOpen } = properties;
  const { box, first, last, rowsPerScreen } = useVisibleRows(rows.length);
  const { current, listeners } = useRowFocus(box, rows.length);
  const tabStop = Math.max(first, Math.min(last - 1, current));
  const isNearEnd = rows.length - last < SCREENS_AHEAD * rowsPerScreen;
  useEffect(() => {
    if (isNearEnd) loadMore();
  }, [isNearEnd, rows]);
  return html`
    <div class="scroll" ref=${box} tabindex="-1" hidden=${rows.length === 0} ...${listeners}>
      <table aria-label=${showsDeleted ? 'Deleted files' : 'Files'} aria-rowcount=${hasMore ? -1 : rows.length + 1}>
        <${Head} ...${properties}/>
        <tbody>
          <${Spacer} rows=${first}/>
          ${rows.slice(first, last).map((entry, offset) => html`
            <${Row} key=${entry.key} index=${first + offset} isTabStop=${first + offset === tabStop}
              isChosen=${chosenKeys.has(entry.key)} isOpen=${entry.key === openKey}
              ...${{ entry, prefix, onChoose, onOpen }}/>`)}
          <${Spacer} rows=${rows.length - last}/>
        </tbody>
      </table>
    </div>`;
}
