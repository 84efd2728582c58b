// What the buttons of the Files view do. Each action reports its own failure.
import { may } from '../net/rights.js';
import { openFolder } from '../shell/route.js';
import { ask, Field, FormDialog } from '../ui/dialogs.js';
import { number, plural } from '../ui/format.js';
import { html } from '../ui/html.js';
import { announce, dismissOutcomes, notices, report } from '../ui/notices.js';
import { buckets } from './buckets.js';
import { copyFile, listPage, readBeginning, signLink } from './calls.js';
import { deleteSoon, deleteVersion, isBeingDeleted } from './deletions.js';
import { noteWritten, publish, refresh, refreshFile } from './listing.js';
import { asPrefix, baseName, checkKey, folderOf, visible } from './names.js';
import { chooseTargets, freeTarget } from './same-name.js';

export const MAX_FILES = 10_000;

/** Each download takes one of the browser's six connections to the node. */
const MAX_DOWNLOADS = 20;

/** A download needs its frame until it has begun, and it may have to wait for others. */
const FRAME_LIFE_MILLIS = 3600_000;

export const reporting = (title, action) => (...values) => {
  dismissOutcomes();
  return action(...values).catch(error => {
    report(error, title);
    refresh();
  });
};

/** Replaces each folder by the files in it and below it. */
export async function filesIn(entries, limit, command, list = listPage) {
  const files = entries.filter(entry => !entry.isFolder);
  for (const { bucket, key } of entries.filter(entry => entry.isFolder)) {
    let after;
    do {
      const page = await list(bucket, { prefix: key, after });
      files.push(...page.files.filter(file => !isBeingDeleted(file)));
      after = page.next;
    } while (after && files.length <= limit);
    if (files.length > limit) break;
  }
  if (files.length <= limit) return files;
  throw new Error(`These are more than ${number(limit)} files. Choose fewer, or use ${command}.`);
}

export const remove = reporting('Nothing was deleted.', async entries => {
  deleteSoon([...entries.filter(entry => entry.isFolder), ...await filesIn(entries, MAX_FILES, 'kepler rm')]);
});

/** A link would replace this page by an error, and a second link would cancel the first. Frames do neither. */
export const download = reporting('The download failed.', async entries => {
  for (const listed of await filesIn(entries, MAX_DOWNLOADS, 'kepler get')) {
    const file = listed.isPast ? listed : await refreshFile(listed) ?? listed;
    // The page cannot see why a frame fails. So it reads the first byte itself.
    await readBeginning(file, 1);
    const src = await signLink(file, { download: baseName(file.key) || 'file' });
    const frame = Object.assign(document.createElement('iframe'), { src, hidden: true });
    document.body.append(frame);
    setTimeout(() => frame.remove(), FRAME_LIFE_MILLIS);
  }
});

export function newFolder(bucket, prefix) {
  const accept = ({ name }) => {
    checkKey(prefix + asPrefix(name));
    openFolder(bucket, prefix + asPrefix(name));
  };
  const fields = html`
    <${Field} label="Name of the folder" name="name" required/>
    <small>A folder exists once it holds a file.</small>`;
  ask(FormDialog, { title: 'New folder', action: 'Open folder', fields, accept });
}

/** Returns the copy, or null if the user skips it. If somebody else takes the name first, it asks again. */
async function copyOne(file, target) {
  if (!target) return null;
  try {
    const copy = await copyFile(file, target);
    noteWritten(copy);
    return copy;
  } catch (problem) {
    if (problem.kind === 'not-found' && (await refreshFile(file))?.version !== file.version) {
      throw new Error(`Somebody else wrote or deleted ${visible(baseName(file.key))} in the meantime.`);
    }
    if (problem.kind !== 'precondition-failed') throw problem;
    const [next] = await chooseTargets(target.bucket, [target.key]);
    // A key that may not read the bucket does not see what is in the way.
    if (next?.key === target.key && next.condition === target.condition) throw problem;
    return copyOne(file, next);
  }
}

function askForFolder(bucket, prefix) {
  const fields = html`
    <label class="field">Bucket
      <select name="bucket">
        ${buckets.state.names.filter(name => may('write', name))
          .map(name => html`<option selected=${name === bucket}>${name}</option>`)}
      </select>
    </label>
    <${Field} label="Folder" name="folder" defaultValue=${prefix} placeholder="None"/>
    <small>The copy of a large file takes no disk space.</small>`;
  const accept = ({ folder, ...place }) => ({ ...place, prefix: folder === prefix ? prefix : asPrefix(folder) });
  return ask(FormDialog, { title: 'Copy to…', action: 'Copy', fields, accept });
}

/** `prefix` is the folder in which the entries are. Copies into that same folder get a number. */
export const copyTo = reporting('Copying has stopped.', async (entries, prefix) => {
  const to = await askForFolder(entries[0].bucket, prefix);
  if (!to) return;
  const files = await filesIn(entries, MAX_FILES, 'kepler cp');
  const keys = files.map(file => to.prefix + file.key.slice(prefix.length));
  keys.forEach(checkKey);
  const isSameFolder = to.bucket === entries[0].bucket && to.prefix === prefix;
  const sources = new Set(to.bucket === entries[0].bucket && !isSameFolder ? files.map(file => file.key) : []);
  const overlap = keys.find(key => sources.has(key));
  if (overlap) throw new Error(`A copy would land on ${visible(overlap)}, which you have chosen. Pick another folder.`);
  const targets = isSameFolder ? [] : await chooseTargets(to.bucket, keys);
  const where = visible(`${to.bucket}/${to.prefix}`);
  let copied = 0;
  for (const [index, file] of files.entries()) {
    if (await copyOne(file, isSameFolder ? await freeTarget(file) : targets[index])) copied++;
    notices.update({ progress: `${number(copied)} of ${plural(files.length, 'file')} copied to ${where}` });
  }
});

function askForNewKey(key) {
  // A field drops line breaks.
  const oldName = baseName(key).replace(/[\r\n]/g, '');
  const selectStem = ({ target }) => target.setSelectionRange(0, target.value.search(/(?<=.)\.[^.]*$|$/));
  const fields = html`<${Field} label="New name" name="name" defaultValue=${oldName} onFocus=${selectStem} required/>`;
  const accept = ({ name }) => {
    if (name.endsWith('/')) throw new Error('A name that ends with / is a folder. Add the name of the file.');
    if (name.startsWith('../')) throw new Error('A name cannot lead to the folder above. Use Copy to…');
    checkKey(folderOf(key) + name);
    return folderOf(key) + name.toWellFormed();
  };
  return ask(FormDialog, { title: `Rename ${visible(baseName(key))}`, action: 'Rename', fields, accept });
}

/** Copies, and then deletes the version that it has copied. Returns the new file, if there is one. */
export const rename = reporting('The file was not renamed.', async file => {
  const key = await askForNewKey(file.key);
  if (key === undefined || key === file.key) return null;
  const [target] = await chooseTargets(file.bucket, [key]);
  const copy = await copyOne(file, target);
  if (!copy) return null;
  await reporting('The file has its new name, but the old name stays too.', async () => {
    await deleteVersion(file);
    announce(`Renamed to ${visible(baseName(copy.key))}`);
  })();
  publish();
  return copy;
});
