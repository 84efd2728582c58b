// One open folder: its path, tools, list and the details of a file.
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { folderHref, openFolder } from '../shell/route.js';
import { bytes, number, plural, sum } from '../ui/format.js';
import { useLoaded, useWindowEvent } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { useStore } from '../ui/store.js';
import { Icon } from '../ui/widgets.js';
import { DropZone, pickAndUpload } from '../uploads/picking.js';
import { UploadTray } from '../uploads/tray.js';
import { copyTo, download, newFolder, remove } from './actions.js';
import { deletions, isBeingDeleted, undo, UndoBar } from './deletions.js';
import { Details } from './details.js';
import { listing, MAX_ENTRIES, refresh, refreshFile, reload, showFolder, sorted } from './listing.js';
import { Name, visible } from './names.js';
import { FileTable } from './table.js';

const SEARCH_DELAY_MILLIS = 200;
const BY_NAME = { field: 'key', isDescending: false };

function countOf(entries, hasMore) {
  const folders = entries.filter(entry => entry.isFolder).length;
  const say = (count, noun) => count > 0 && (hasMore ? `${number(count)}+ ${noun}s` : plural(count, noun));
  return [say(folders, 'folder'), say(entries.length - folders, 'file')].filter(Boolean).join(', ');
}

function Path({ bucket, prefix, count }) {
  const parts = [bucket, ...prefix.split('/').slice(0, -1)];
  const hrefOf = index => folderHref(bucket, [...parts.slice(1, index + 1), ''].join('/'));
  const last = { 'aria-current': 'page', 'onClick': reload };
  return html`
    <h1 class="unseen">${visible(parts.at(-1))}</h1>
    <header class="where">
      <nav aria-label="Folders"><ol class="crumbs">
        <li class="in-phone"><a href="#/buckets">Buckets</a></li>
        ${parts.map((part, index) => html`
          <li><a href=${hrefOf(index)} ...${index === parts.length - 1 && last}><${Name} of=${part}/></a></li>`)}
      </ol></nav>
      <span class="count" role="status">${count}</span>
    </header>`;
}

const UploadButton = ({ bucket, prefix }) => html`
  <button class="main" onClick=${() => pickAndUpload(bucket, prefix)}><${Icon} name="up"/>Upload</button>`;

const Tools = ({ bucket, prefix, search, onSearch }) => html`
  <div class="tools">
    <label class="find">
      <${Icon} name="search"/>
      <input id="search" type="search" placeholder="Name begins with…" aria-label="Show names that begin with"
        autocomplete="off" autocapitalize="off" value=${search} onInput=${event => onSearch(event.target.value)}/>
    </label>
    <span class="gap"></span>
    <button class="new-folder" aria-label="New folder" onClick=${() => newFolder(bucket, prefix)}>
      <${Icon} name="folder"/><span>New folder</span>
    </button>
    <${UploadButton} bucket=${bucket} prefix=${prefix}/>
  </div>`;

function ChosenTools({ entries, prefix, onDone }) {
  // The size of a folder is not known.
  const size = entries.some(entry => entry.isFolder) ? '' : `, ${bytes(sum(entries, file => file.sizeBytes))}`;
  return html`
    <div class="tools chosen">
      <b class="num">${countOf(entries)}${size}</b>
      <button onClick=${() => download(entries)}><${Icon} name="down"/>Download</button>
      <button onClick=${() => copyTo(entries, prefix)}>Copy to…</button>
      <button class="danger" onClick=${() => remove(entries).then(onDone)}><${Icon} name="trash"/>Delete</button>
      <button class="quiet" onClick=${onDone}>Choose none</button>
    </div>`;
}

/** Says why the list has no rows, or why it ends. */
function ListNote({ rowCount, onShowAll }) {
  const { bucket, prefix, search, pages, next, error } = useStore(listing);
  const note = (title, more) => html`<div class="empty" role="status"><h2>${title}</h2>${more}</div>`;
  if (error) {
    return note('This folder cannot be listed', html`
      <p>${error.message}</p><button onClick=${reload}>Try again</button>`);
  }
  if (next && rowCount >= MAX_ENTRIES) return note('The list ends here. Search for the other names, or use kepler ls');
  if (rowCount > 0 || pages === 0 || next) return null;
  if (search) {
    return note(`No name here begins with “${search}”`, html`
      <p>Capital and small letters differ.</p><button onClick=${onShowAll}>Show all</button>`);
  }
  return note('This folder is empty', html`
    <p>Drop files here, or choose them.</p>
    <${UploadButton} bucket=${bucket} prefix=${prefix}/>
    ${prefix && html`<small>A folder exists once it holds a file.</small>`}`);
}

/** Loads the folder, and returns its rows in order. Only a complete list can have another order than by name. */
function useRows(bucket, prefix, search, wishedOrder) {
  const { entries, pages, next } = useStore(listing);
  const { hidden } = useStore(deletions);
  useLayoutEffect(() => {
    if (!search) return showFolder(bucket, prefix, '');
    const timer = setTimeout(() => showFolder(bucket, prefix, search), SEARCH_DELAY_MILLIS);
    return () => clearTimeout(timer);
  }, [search]);
  useWindowEvent('focus', refresh);
  const hasMore = Boolean(next);
  const order = hasMore ? BY_NAME : wishedOrder;
  const rows = useMemo(
    () => sorted(entries.filter(entry => !isBeingDeleted(entry)), order, hasMore || pages > 1),
    [entries, hidden, order]);
  return { rows, order, hasMore };
}

function useShortcuts(actions) {
  useWindowEvent('keydown', event => {
    const isTyping = event.target.matches('input:not([type=checkbox]), select');
    const action = actions[(event.ctrlKey || event.metaKey ? 'Control+' : '') + event.key];
    if (!action || isTyping || event.altKey || document.querySelector('dialog')) return;
    event.preventDefault();
    action();
  });
}

export function Folder({ bucket, prefix }) {
  const [search, setSearch] = useState('');
  const [wishedOrder, setOrder] = useState(BY_NAME);
  const [chosenKeys, setChosenKeys] = useState(new Set());
  const [openKey, setOpenKey] = useState(null);
  const { rows, order, hasMore } = useRows(bucket, prefix, search, wishedOrder);
  const chosen = rows.filter(entry => chosenKeys.has(entry.key));
  const openFile = rows.find(entry => entry.key === openKey);
  const open = ({ key, isFolder }) => (isFolder ? openFolder(bucket, key) : setOpenKey(key === openKey ? null : key));
  useEffect(() => {
    if (!openFile) setOpenKey(key => (key === openKey ? null : key));
  }, [openFile, openKey]);
  // The list may be minutes old, and only the current version can be read.
  useLoaded(async () => openFile && refreshFile(openFile), [openKey]);
  useShortcuts({
    '/': () => document.getElementById('search')?.focus(),
    'u': () => pickAndUpload(bucket, prefix),
    'Escape': () => setOpenKey(null),
    'Control+z': undo,
  });
  return html`
    <section class="browse ${openFile ? 'with-details' : ''}">
      <${Path} bucket=${bucket} prefix=${prefix} count=${countOf(rows, hasMore)}/>
      ${chosen.length > 0
        ? html`<${ChosenTools} entries=${chosen} prefix=${prefix} onDone=${() => setChosenKeys(new Set())}/>`
        : html`<${Tools} bucket=${bucket} prefix=${prefix} search=${search} onSearch=${setSearch}/>`}
      <${FileTable} key=${listing.state.search} ...${{ rows, prefix, hasMore, order, chosenKeys, openKey }}
        onOrder=${setOrder} onChoose=${setChosenKeys} onOpen=${open}/>
      <${ListNote} rowCount=${rows.length} onShowAll=${() => setSearch('')}/>
      <${UndoBar}/>
      <${UploadTray}/>
    </section>
    ${openFile && html`<${Details} key=${openFile.version} file=${openFile} onShow=${setOpenKey}/>`}
    <${DropZone} bucket=${bucket} prefix=${prefix}/>`;
}
