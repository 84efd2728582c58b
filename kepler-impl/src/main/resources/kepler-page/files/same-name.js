// Decides where uploads and copies go when a name is taken. The write carries that decision as its condition.
import { useState } from 'preact/hooks';
import { limiter } from '../net/waiting.js';
import { ask } from '../ui/dialogs.js';
import { plural } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Dialog } from '../ui/widgets.js';
import { findFile, IF_ABSENT, listPage } from './calls.js';
import { deleteNow, isBeingDeleted, showFoldersOf } from './deletions.js';
import { folderOf, numbered, visible } from './names.js';
import { loadVersioning } from './settings.js';

const inTurn = limiter(2);

/** A key that may only write sees no files. The condition of its write still protects them. */
const ifForbidden = substitute => problem => (problem.kind === 'forbidden' ? substitute : Promise.reject(problem));

function commonBeginning(a, b) {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, length).replace(/[\ud800-\udbff]$/, '');
}

/** Returns the files that have these keys. Usually one page of a listing covers them all. */
async function findExisting(bucket, keys) {
  const page = await listPage(bucket, { prefix: keys.reduce(commonBeginning) }).catch(ifForbidden({ files: [] }));
  const found = page.next ? await Promise.all(keys.map(key => inTurn(() => findFile({ bucket, key })))) : page.files;
  const wanted = new Set(keys);
  const existing = found.filter(file => wanted.has(file?.key));
  if (!existing.some(isBeingDeleted)) return new Map(existing.map(file => [file.key, file]));
  await deleteNow(entry => entry.bucket === bucket && wanted.has(entry.key));
  return findExisting(bucket, keys);
}

async function isTaken({ bucket, key }, isFolder) {
  if (!isFolder) return Boolean(await findFile({ bucket, key }));
  return (await listPage(bucket, { prefix: key, limit: 1 })).files.length > 0;
}

/** The target for "Keep both", also of a folder. It avoids the keys in `reserved`, and adds its own. */
export async function freeTarget({ bucket, key, isFolder }, reserved = new Set()) {
  for (let number = 2; ; number++) {
    const target = { bucket, key: numbered(key, number, isFolder), condition: IF_ABSENT };
    if (!reserved.has(target.key) && !await isTaken(target, isFolder).catch(ifForbidden(false))) {
      reserved.add(target.key);
      return target;
    }
  }
}

/** The condition that replaces what is at a place now. It is empty for a key that may not read. */
export const replacingCondition = place =>
  findFile(place).then(file => (file ? { ifMatch: file.version } : IF_ABSENT), ifForbidden({}));

/** Returns a target for each key, or null where the user skips it. Throws an AbortError if the user cancels. */
export async function chooseTargets(bucket, keys) {
  if (keys.length === 0) return [];
  const existing = await findExisting(bucket, keys);
  const reserved = new Set(keys);
  const depth = folderOf(keys.reduce(commonBeginning)).length;
  const isKept = existing.size > 0 && await loadVersioning(bucket) === 'on';
  const targets = [];
  let more = existing.size;
  let answer = {};
  for (const key of keys) {
    const file = existing.get(key);
    if (file && !answer.isForAll) answer = await ask(SameNameDialog, { name: key.slice(depth), more: --more, isKept });
    if (!answer) throw new DOMException('The user has cancelled.', 'AbortError');
    if (!file) targets.push({ bucket, key, condition: IF_ABSENT });
    else if (answer.choice === 'replace') targets.push({ bucket, key, condition: { ifMatch: file.version } });
    else targets.push(answer.choice === 'both' ? await freeTarget(file, reserved) : null);
  }
  showFoldersOf(bucket, keys);
  return targets;
}

function SameNameDialog({ name, more, isKept, close }) {
  const [isForAll, setForAll] = useState(false);
  const choose = choice => () => close({ choice, isForAll });
  return html`
    <${Dialog} title="${visible(name)} is already here" onClose=${() => close(null)}>
      <p>If you replace it, the old version ${isKept ? 'stays in the bucket' : 'cannot be brought back'}.</p>
      ${more > 0 && html`
        <label class="same">
          <input type="checkbox" checked=${isForAll} onChange=${() => setForAll(!isForAll)}/>
          Do the same for ${plural(more, 'more file')}
        </label>`}
      <div class="does">
        <button class="main" autofocus onClick=${choose('both')}>Keep both</button>
        <button onClick=${choose('replace')}>Replace</button>
        <button class="quiet" onClick=${choose('skip')}>Skip</button>
        <button class="quiet" onClick=${() => close(null)}>Cancel</button>
      </div>
    <//>`;
}
