// One open folder: its path, tools, list and the details of a file.
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { may } from '../net/rights.js';
import { folderHref, openFolder } from '../shell/route.js';
import { atLeast, bytes, sum } from '../ui/format.js';
import { useLoaded, useWindowEvent } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { useStore } from '../ui/store.js';
import { Icon, SearchField } from '../ui/widgets.js';
import { DropZone, pickAndUpload } from '../uploads/picking.js';
import { UploadTray } from '../uploads/tray.js';
import { copyTo, download, newFolder, remove } from './actions.js';
import { showBucket } from './bucket-dialog.js';
import { deleteNow, deletions, isBeingDeleted, undo, UndoBar } from './deletions.js';
import { Details } from './details.js';
import { isFull, listing, refresh, refreshFile, reload, showFolder, sorted } from './listing.js';
import { Name, visible } from './names.js';
import { restoreDeleted } from './restore.js';
import { loadVersioning, useVersioning } from './settings.js';
import { FileTable } from './table.js';

const SEARCH_DELAY_MILLIS = 200;
const BY_NAME = { field: 'key', isDescending: false };

function countOf(entries, hasMore) {
  const folders = entries.filter(entry => entry.isFolder).length;
  const say = (count, noun) => count > 0 && atLeast(count, noun, hasMore);
  return [say(folders, 'folder'), say(entries.length - folders, 'file')].filter(Boolean).join(', ');
}

/** Leads from the files of a folder to its deleted files, and back. */
function DeletedSwitch({ bucket, prefix, showsDeleted }) {
  const versioning = useVersioning(bucket) ?? 'off';
  const toggle = () => {
    // The list takes the place of Undo, and must have what waits for it.
    if (versioning === 'on' && deletions.state.undoable.length > 0) {
      deleteNow(entry => entry.bucket === bucket).then(() => listing.state.showsDeleted && reload());
    }
    openFolder(bucket, prefix, !showsDeleted);
  };
  return (showsDeleted || versioning !== 'off') && html`
    <button class="quiet" aria-pressed=${showsDeleted} onClick=${toggle}><${Icon} name="trash"/>Deleted files</button>`;
}

function Path({ bucket, prefix, showsDeleted, count }) {
  const parts = [bucket, ...prefix.split('/').slice(0, -1)];
  const hrefOf = index => folderHref(bucket, [...parts.slice(1, index + 1), ''].join('/'), showsDeleted);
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
      <div class="bucket-does">
        <${DeletedSwitch} ...${{ bucket, prefix, showsDeleted }}/>
        <button class="quiet" hidden=${!may('read', bucket)} onClick=${() => showBucket(bucket)}>
          <${Icon} name="sliders"/>Bucket
        </button>
      </div>
    </header>`;
}

const UploadButton = ({ bucket, prefix }) => may('write', bucket) && html`
  <button class="main" onClick=${() => pickAndUpload(bucket, prefix)}><${Icon} name="up"/>Upload</button>`;

const Tools = ({ bucket, prefix, showsDeleted, search, onSearch }) => html`
  <div class="tools">
    <${SearchField} id="search" placeholder="Name begins with…" label="Show names that begin with" value=${search}
      onSearch=${onSearch}/>
    <span class="gap"></span>
    ${!showsDeleted && may('write', bucket) && html`
      <button class="new-folder" aria-label="New folder" onClick=${() => newFolder(bucket, prefix)}>
        <${Icon} name="folder"/><span>New folder</span>
      </button>
      <button class="new-folder" aria-label="Upload folder" onClick=${() => pickAndUpload(bucket, prefix, { isFolder: true })}>
        <${Icon} name="folderUp"/><span>Upload folder</span>
      </button>
      <${UploadButton} bucket=${bucket} prefix=${prefix}/>`}
  </div>`;

function ChosenTools({ entries, bucket, prefix, showsDeleted, onDone }) {
  const mayWrite = may('write', bucket);
  // The size of a folder is not known.
  const size = entries.some(entry => entry.isFolder) ? '' : `, ${bytes(sum(entries, file => file.sizeBytes))}`;
  return html`
    <div class="tools chosen">
      <b class="num">${countOf(entries)}${size}</b>
      ${showsDeleted ? html`
        <button class="main" hidden=${!mayWrite} onClick=${() => restoreDeleted(entries).then(onDone)}>
          <${Icon} name="again"/>Restore
        </button>` : html`
        <button onClick=${() => download(entries, prefix)}><${Icon} name="down"/>Download</button>
        <button hidden=${!may('write')} onClick=${() => copyTo(entries, prefix)}>Copy to…</button>
        <button class="danger" hidden=${!mayWrite} onClick=${() => remove(entries).then(onDone)}>
          <${Icon} name="trash"/>Delete
        </button>`}
      <button class="quiet" onClick=${onDone}>Choose none</button>
    </div>`;
}

/** Says why the list has no rows, or why it ends. */
function ListNote({ rowCount, onShowAll }) {
  const { bucket, prefix, showsDeleted, search, pages, next, error } = useStore(listing);
  const note = (title, more) => html`<div class="empty" role="status"><h2>${title}</h2>${more}</div>`;
  if (error) {
    return note('This folder cannot be listed', html`
      <p>${error.message}</p><button onClick=${reload}>Try again</button>`);
  }
  if (next && isFull()) {
    return note(`The list ends here. Search for the other names, or use kepler ${showsDeleted ? 'versions' : 'ls'}`);
  }
  if (showsDeleted && next && rowCount === 0) return note('Looking for deleted files…');
  if (rowCount > 0 || pages === 0 || next) return null;
  if (search) {
    return note(`No name here begins with “${search}”`, html`
      <p>Capital and small letters differ.</p><button onClick=${onShowAll}>Show all</button>`);
  }
  if (showsDeleted) {
    return note('No deleted file is kept here', html`<p>A bucket keeps them while its versioning is on.</p>`);
  }
  return note('This folder is empty', may('write', bucket) && html`
    <p>Drop files here, or choose them.</p>
    <${UploadButton} bucket=${bucket} prefix=${prefix}/>
    ${prefix && html`<small>A folder exists once it holds a file.</small>`}`);
}

/** Loads the folder, and returns its rows in order. Only a complete list can have another order than by name. */
function useRows(folder, search, wishedOrder) {
  const { entries, pages, next } = useStore(listing);
  const { hidden } = useStore(deletions);
  useLayoutEffect(() => {
    if (!search) return showFolder(folder, '');
    const timer = setTimeout(() => showFolder(folder, search), SEARCH_DELAY_MILLIS);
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

export function Folder({ bucket, prefix, showsDeleted }) {
  const folder = { bucket, prefix, showsDeleted };
  const [search, setSearch] = useState('');
  const [wishedOrder, setOrder] = useState(BY_NAME);
  const [chosenKeys, setChosenKeys] = useState(new Set());
  const [openKey, setOpenKey] = useState(null);
  const { rows, order, hasMore } = useRows(folder, search, wishedOrder);
  const chosen = rows.filter(entry => chosenKeys.has(entry.key));
  const openFile = rows.find(entry => entry.key === openKey);
  const open = ({ key, isFolder }) =>
    (isFolder ? openFolder(bucket, key, showsDeleted) : setOpenKey(key === openKey ? null : key));
  useEffect(() => {
    if (!openFile) setOpenKey(key => (key === openKey ? null : key));
  }, [openFile, openKey]);
  // The list may be minutes old, and only the current version can be read.
  useLoaded(async () => openFile && refreshFile(openFile), [openKey]);
  useLoaded(signal => loadVersioning(bucket, signal), []);
  useShortcuts({
    '/': () => document.getElementById('search')?.focus(),
    'u': () => !showsDeleted && may('write', bucket) && pickAndUpload(bucket, prefix),
    'Escape': () => setOpenKey(null),
    'Control+z': undo,
  });
  return html`
    <section class="browse ${openFile ? 'with-details' : ''} ${showsDeleted ? 'of-deleted' : ''}">
      <${Path} ...${folder} count=${countOf(rows, hasMore)}/>
      ${chosen.length > 0
        ? html`<${ChosenTools} entries=${chosen} ...${folder} onDone=${() => setChosenKeys(new Set())}/>`
        : html`<${Tools} ...${folder} search=${search} onSearch=${setSearch}/>`}
      <${FileTable} key=${listing.state.search} ...${{ rows, hasMore, order, chosenKeys, openKey }} ...${folder}
        onOrder=${setOrder} onChoose=${setChosenKeys} onOpen=${open}/>
      <${ListNote} rowCount=${rows.length} onShowAll=${() => setSearch('')}/>
      <${UndoBar}/>
      <${UploadTray}/>
    </section>
    ${openFile && html`<${Details} key=${openFile.version} file=${openFile} onShow=${setOpenKey}/>`}
    ${!showsDeleted && html`<${DropZone} bucket=${bucket} prefix=${prefix}/>`}`;
}
