// A bucket without versions cannot bring a file back. So the page hides it, and deletes it after the time for Undo.
import { onUserChange, userStore } from '../net/session.js';
import { limiter } from '../net/waiting.js';
import { plural } from '../ui/format.js';
import { html } from '../ui/html.js';
import { notices, report } from '../ui/notices.js';
import { useStore } from '../ui/store.js';
import { guardWork } from '../ui/unfinished.js';
import { deleteFile } from './calls.js';
import { noteDeleted, publish, refresh, refreshFile } from './listing.js';
import { theyWere } from './names.js';

const UNDO_MILLIS = 8000;

/**
 * `undoable` has the entries that wait. `hidden` has their ids, and those of entries that are being deleted. `total`
 * counts the files of the running deletions, and `ended` those for which a node has answered.
 */
export const deletions = userStore({ undoable: [], hidden: new Set(), total: 0, ended: 0 });

export const idOf = ({ bucket, key, version }) => `${version}/${bucket}/${key}`;

const filesOf = entries => entries.filter(entry => !entry.isFolder);
const inTurn = limiter(2);
const unsent = new Set();
const hiddenFolders = new Set();
let timer;
let running = Promise.resolve();

/** A further deletion joins those that wait, so that it never cuts their time for Undo short. */
export function deleteSoon(entries) {
  const { undoable, hidden } = deletions.state;
  deletions.update({ undoable: [...undoable, ...entries], hidden: new Set([...hidden, ...entries.map(idOf)]) });
  entries.filter(entry => entry.isFolder).forEach(folder => hiddenFolders.add(folder));
  clearTimeout(timer);
  timer = setTimeout(deleteNow, UNDO_MILLIS);
}

export const isBeingDeleted = entry => deletions.state.hidden.has(idOf(entry));

function takeUndoable(isWanted = () => true) {
  const { undoable } = deletions.state;
  deletions.update({ undoable: undoable.filter(entry => !isWanted(entry)) });
  if (deletions.state.undoable.length === 0) clearTimeout(timer);
  return undoable.filter(isWanted);
}

function stopHiding(entries) {
  const hidden = new Set(deletions.state.hidden);
  for (const entry of entries) {
    hidden.delete(idOf(entry));
    hiddenFolders.delete(entry);
  }
  deletions.update({ hidden });
}

export const undo = () => stopHiding(takeUndoable());

/** These keys are about to be written, so their folders will exist, whatever else is deleted in them. */
export function showFoldersOf(bucket, keys) {
  const isWritten = entry => entry.isFolder && entry.bucket === bucket && keys.some(key => key.startsWith(entry.key));
  stopHiding([...hiddenFolders].filter(isWritten));
}

/** Ends the time for Undo, by default for all entries. Completes when the deletions so far have ended. */
export function deleteNow(isWanted) {
  const entries = takeUndoable(isWanted);
  filesOf(entries).forEach(file => unsent.add(file));
  deletions.update({ total: deletions.state.total + filesOf(entries).length });
  running = running.then(() => deleteAll(entries));
  return running;
}

async function deleteAll(entries) {
  const files = filesOf(entries);
  let failures = 0;
  await Promise.all(files.map(file => inTurn(() => send(file))
    .catch(problem => report(problem, `${theyWere(++failures, file)} not deleted.`))));
  if (failures === 0) entries.filter(isBeingDeleted).forEach(noteDeleted);
  if (failures < files.length) notices.update({ progress: `${plural(files.length - failures, 'file')} deleted` });
  if (deletions.state.ended >= deletions.state.total) deletions.update({ total: 0, ended: 0 });
  publish();
  stopHiding(entries);
  refresh();
}

async function send(file) {
  if (unsent.delete(file)) await deleteVersion(file).finally(() => deletions.update({ ended: deletions.state.ended + 1 }));
}

/** Deletes at once. It fails if the name has another version by now, and the list then shows that one. */
export async function deleteVersion(file) {
  try {
    await deleteFile(file);
    noteDeleted(file);
  } catch (problem) {
    const isGoneAnyway = problem.kind === 'precondition-failed' && !await refreshFile(file);
    if (!isGoneAnyway) throw problem;
  }
}

guardWork(() => deletions.state.undoable.length + deletions.state.total > 0);

onUserChange(() => [unsent, hiddenFolders].forEach(entries => entries.clear()));

// A browser finishes only some of the requests of a page that has closed.
addEventListener('pagehide', () => {
  deleteNow();
  unsent.forEach(file => send(file).catch(report));
});

export function UndoBar() {
  const count = filesOf(useStore(deletions).undoable).length;
  return html`
    <div class="undo-place" role="status">
      ${count > 0 && html`
        <div class="undo">
          <span>${plural(count, 'file')} will be deleted</span>
          <button class="quiet" aria-keyshortcuts="Control+Z" onClick=${undo}>Undo</button>
        </div>`}
    </div>`;
}
