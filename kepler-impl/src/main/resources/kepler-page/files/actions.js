// What the buttons of the Files view do. Each action reports its own failure.
import { may } from '../net/rights.js';
import { onUserChange } from '../net/session.js';
import { openFolder } from '../shell/route.js';
import { ask, Field, FormDialog } from '../ui/dialogs.js';
import { bytes, number, plural, sum } from '../ui/format.js';
import { html } from '../ui/html.js';
import { announce, dismissOutcomes, notices, report } from '../ui/notices.js';
import { guardWork } from '../ui/unfinished.js';
import { buckets } from './buckets.js';
import { copyFile, IF_ABSENT, listPage, readBeginning, readFile, signLink } from './calls.js';
import { deleteSoon, deleteVersion, isBeingDeleted } from './deletions.js';
import { noteWritten, publish, refresh, refreshFile } from './listing.js';
import { asPrefix, baseName, checkKey, checkTyped, folderOf, nameOf, visible } from './names.js';
import { chooseTargets, freeTarget } from './same-name.js';
import { readContent, zip } from './zip.js';

export const MAX_FILES = 10_000;

/** Each download takes one of the browser's six connections to the node. */
const MAX_DOWNLOADS = 20;

/** The browser holds a whole archive before it saves it. */
const MAX_ARCHIVE_BYTES = 1e9;
const ARCHIVE_LIFE_MILLIS = 60_000;

/** A download needs its frame until it has begun, and it may have to wait for others. */
const FRAME_LIFE_MILLIS = 3600_000;

const running = new Set();

guardWork(() => running.size > 0);

onUserChange(() => {
  running.clear();
  document.querySelectorAll('iframe').forEach(frame => frame.remove());
});

export const reporting = (title, action) => (...values) => {
  dismissOutcomes();
  running.add(values);
  return action(...values).catch(error => {
    report(error, title);
    refresh();
  }).finally(() => running.delete(values));
};

/** Replaces each folder by the files in it and below it. Those get its key as their `chosenKey`. */
export async function filesIn(entries, limit, command, list = listPage) {
  const files = entries.filter(entry => !entry.isFolder);
  for (const { bucket, key } of entries.filter(entry => entry.isFolder)) {
    let after;
    do {
      const page = await list(bucket, { prefix: key, after });
      files.push(...page.files.filter(file => !isBeingDeleted(file)).map(file => ({ ...file, chosenKey: key })));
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
async function downloadEach(files) {
  for (const listed of files) {
    const file = listed.isPast ? listed : await refreshFile(listed) ?? listed;
    // The page cannot see why a frame fails. So it reads the first byte itself.
    await readBeginning(file, 1);
    const src = await signLink(file, { download: baseName(file.key) || 'file' });
    const frame = Object.assign(document.createElement('iframe'), { src, hidden: true });
    document.body.append(frame);
    setTimeout(() => frame.remove(), FRAME_LIFE_MILLIS);
  }
}

async function downloadArchive(files, prefix, name) {
  const packed = [];
  const requireRoom = sizeBytes => {
    if (sizeBytes <= MAX_ARCHIVE_BYTES) return;
    throw new Error(`These files have more than ${bytes(MAX_ARCHIVE_BYTES)}. Choose fewer, or use kepler get.`);
  };
  requireRoom(sum(files, file => file.sizeBytes));
  for (const file of files) {
    notices.update({ progress: `${number(packed.length)} of ${plural(files.length, 'file')} packed` });
    packed.push({ ...file, name: file.key.slice(prefix.length), ...await readFile(file, { read: readContent }) });
  }
  requireRoom(sum(packed, file => file.blob.size)); // The browser unpacks files that are stored with an encoding.
  const href = URL.createObjectURL(zip(packed));
  Object.assign(document.createElement('a'), { href, download: `${name}.zip` }).click();
  setTimeout(URL.revokeObjectURL, ARCHIVE_LIFE_MILLIS, href);
  dismissOutcomes();
}

/** Folders and many files come as one archive, with their paths below `prefix`. */
export const download = reporting('The download failed.', async (entries, prefix) => {
  if (entries.length <= MAX_DOWNLOADS && !entries.some(entry => entry.isFolder)) return downloadEach(entries);
  const [{ bucket, key }] = entries;
  const name = baseName((entries.length === 1 ? key : prefix).slice(0, -1)) || bucket;
  return downloadArchive(await filesIn(entries, MAX_FILES, 'kepler get'), prefix, name);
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

async function requireUnchanged(file) {
  if ((await refreshFile(file))?.version === file.version) return;
  throw new Error(`Somebody else wrote or deleted ${nameOf(file)} in the meantime.`);
}

/** Returns the copy, or null if the user skips it. If somebody else takes the name first, it asks again. */
async function copyOne(file, target) {
  if (!target) return null;
  // A bucket with versions would copy a replaced file too. The files of a chosen folder have just been listed.
  if (!file.chosenKey && !file.isPast) await requireUnchanged(file);
  try {
    const copy = await copyFile(file, target);
    noteWritten(copy);
    return copy;
  } catch (problem) {
    if (problem.kind === 'not-found') await requireUnchanged(file);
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

/** The copy of each entry gets a number. The files in a folder keep their names. */
async function targetsBeside(entries, files) {
  const reserved = new Set();
  const copies = new Map();
  for (const entry of entries) copies.set(entry.key, (await freeTarget(entry, reserved)).key);
  const targets = files.map(({ bucket, key, chosenKey = key }) =>
    ({ bucket, key: copies.get(chosenKey) + key.slice(chosenKey.length), condition: IF_ABSENT }));
  targets.forEach(target => checkKey(target.key));
  return targets;
}

function targetsIn(to, files, prefix) {
  const keys = files.map(file => to.prefix + file.key.slice(prefix.length));
  keys.forEach(checkKey);
  const sources = new Set(files.filter(file => file.bucket === to.bucket).map(file => file.key));
  const overlap = keys.find(key => sources.has(key));
  if (overlap) throw new Error(`A copy would land on ${visible(overlap)}, which you have chosen. Pick another folder.`);
  return chooseTargets(to.bucket, keys);
}

/** `prefix` is the folder in which the entries are. */
export const copyTo = reporting('Copying has stopped.', async (entries, prefix) => {
  const to = await askForFolder(entries[0].bucket, prefix);
  if (!to) return;
  const files = await filesIn(entries, MAX_FILES, 'kepler cp');
  const isSameFolder = to.bucket === entries[0].bucket && to.prefix === prefix;
  const targets = await (isSameFolder ? targetsBeside(entries, files) : targetsIn(to, files, prefix));
  const where = visible(`${to.bucket}/${to.prefix}`);
  let copied = 0;
  for (const [index, file] of files.entries()) {
    if (await copyOne(file, targets[index])) copied++;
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
    if (name !== oldName) checkTyped(name);
    checkKey(folderOf(key) + name);
    return folderOf(key) + name.toWellFormed();
  };
  return ask(FormDialog, { title: `Rename ${nameOf({ key })}`, action: 'Rename', fields, accept });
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
    announce(`Renamed to ${nameOf(copy)}`);
  })();
  publish();
  return copy;
});
