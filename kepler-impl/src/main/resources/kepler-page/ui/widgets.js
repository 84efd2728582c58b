// Small parts that all views use.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { html } from './html.js';

/** Paths on a grid of 16 by 16. */
const ICONS = {
  again: 'M13 8a5 5 0 1 1-1.6-3.7M13.3 2v3h-3',
  back: 'M10 3 5 8l5 5',
  bucket: 'M2.5 4.2c0-2.3 11-2.3 11 0L12 13c-.2 1.6-7.8 1.6-8 0zM2.5 4.2c0 2.3 11 2.3 11 0',
  check: 'M3 8.5 6.5 12 13 4.5',
  close: 'M4 4l8 8M12 4l-8 8',
  copy: 'M5.5 5.5h8v8h-8zM10.5 5.5v-3h-8v8h3',
  down: 'M8 3v10M3.8 8.8 8 13l4.2-4.2',
  file: 'M3.5 1.5h6l3 3v10h-9zM9.5 1.5v3h3',
  fold: 'M3.5 10 8 5.5l4.5 4.5',
  folder: 'M1.5 4.5v8.5h13V5.5H8L6.5 3.5h-5z',
  folderUp: 'M1.5 4.5v8.5h13V5.5H8L6.5 3.5h-5zM8 11.5v-4M6.2 9.2 8 7.4l1.8 1.8',
  here: 'M8 13.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11zM8 8.6a.6.6 0 1 0 0-1.2.6.6 0 0 0 0 1.2z',
  leave: 'M6.5 2.5h-4v11h4M6.5 8H14M11 5l3 3-3 3',
  link: 'M6.5 9.5l3-3M7 4.5l1.5-1.5a3 3 0 0 1 4.3 4.3L11.3 8.8M9 11.5 7.5 13a3 3 0 0 1-4.3-4.3L4.7 7.2',
  more: 'M3.5 8h.01M8 8h.01M12.5 8h.01',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  play: 'M5 3.2v9.6L12.5 8z',
  plus: 'M8 3v10M3 8h10',
  search: 'M7 12A5 5 0 1 0 7 2a5 5 0 0 0 0 10zM10.6 10.6 14 14',
  sliders: 'M2 5h7M12 5h2M2 11h2M7 11h7M9 3.5h3v3H9zM4 9.5h3v3H4z',
  sun: 'M8 11a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM8 1.5v1M8 13.5v1M1.5 8h1M13.5 8h1'
    + 'M3.4 3.4l.7.7M11.9 11.9l.7.7M3.4 12.6l.7-.7M11.9 4.1l.7-.7',
  trash: 'M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.7 9h6.6l.7-9',
  up: 'M8 13V3M3.8 7.2 8 3l4.2 4.2',
};

export const Icon = ({ name, size = 16 }) => html`
  <svg class="sign" width=${size} height=${size} viewBox="0 0 16 16" aria-hidden="true"><path d=${ICONS[name]}/></svg>`;

export const IconButton = ({ icon, label, kind = '', ...attributes }) => html`
  <button type="button" class="icon ${kind}" aria-label=${label} title=${label} ...${attributes}>
    <${Icon} name=${icon}/>
  </button>`;

export const SearchField = ({ label, onSearch, ...attributes }) => html`
  <label class="find">
    <${Icon} name="search"/>
    <input type="search" aria-label=${label} autocomplete="off" autocapitalize="off"
      onInput=${event => onSearch(event.target.value)} ...${attributes}/>
  </label>`;

/** Stands after a list while `onClick` can load more of it. When it goes, the list gets its focus. */
export const MoreButton = ({ onClick, children }) => onClick && html`<${Successor} ...${{ onClick, children }}/>`;

function Successor({ onClick, children }) {
  const button = useRef();
  useLayoutEffect(() => {
    const element = button.current;
    return () => element === document.activeElement && element.previousElementSibling.focus({ preventScroll: true });
  }, []);
  return html`<button class="quiet" ref=${button} onClick=${onClick}>${children}</button>`;
}

/** `share` is 0 to 1. `kind` is "held" while nothing moves, or "thin". */
export const ProgressBar = ({ share, label, kind = '' }) => html`
  <span class="bar ${kind}" role="progressbar" aria-label=${label} aria-valuenow=${Math.floor(share * 100)}>
    <i style=${{ width: `${share * 100}%` }}></i>
  </span>`;

/** A modal dialog that is open as long as it is drawn. Escape calls `onClose`. */
export function Dialog({ title, onClose, children }) {
  const element = useRef();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog.showModal();
    // Closing gives the focus back, and removing alone does not.
    return () => dialog.close();
  }, []);
  const cancel = event => {
    event.preventDefault();
    onClose();
  };
  // A browser does not let a page refuse Escape twice in a row.
  const reopen = ({ target }) => target.isConnected && target.showModal();
  return html`
    <dialog ref=${element} aria-label=${title} onCancel=${cancel} onClose=${reopen}><h2>${title}</h2>${children}</dialog>`;
}
