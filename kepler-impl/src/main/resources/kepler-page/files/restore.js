// Makes a past version the current one by a copy. The history stays whole, so a further restore can undo it.
import { ask, Question } from '../ui/dialogs.js';
import { dateAndSecond, number, plural } from '../ui/format.js';
import { notices } from '../ui/notices.js';
import { filesIn, MAX_FILES, reporting } from './actions.js';
import { copyFile, IF_ABSENT } from './calls.js';
import { listDeletedPage, newestIdOf } from './history.js';
import { noteWritten, publish, refresh, refreshFile } from './listing.js';
import { nameOf, theyWere } from './names.js';
import { loadSettings } from './settings.js';

/** The first entry of each restore that runs. */
const running = new Set();

/** The second half of a double click would find that somebody has written the file. */
const restoring = (title, action) => reporting(title, async (chosen, ...more) => {
  const [first] = [chosen].flat();
  if (running.has(first)) return;
  running.add(first);
  await action(chosen, ...more).finally(() => running.delete(first));
});

/** Returns false if somebody has written or deleted the file since `shown` was its newest version or marker. */
async function copyBack(version, shown, isDeleted) {
  // A condition cannot name a marker. A file that comes and goes between these two calls stays in the history.
  if (isDeleted && await newestIdOf(version) !== shown.version) return false;
  const condition = isDeleted ? IF_ABSENT : { ifMatch: shown.version };
  try {
    noteWritten(await copyFile(version, { ...version, condition }));
    return true;
  } catch (problem) {
    if (problem.kind !== 'precondition-failed') throw problem;
    return false;
  }
}

/** While versioning is suspended, a restore can cost a version. */
async function isSafeOrWanted(bucket) {
  const { versioning } = await loadSettings(bucket);
  const text = 'This bucket keeps no new versions. A restore permanently replaces the version of a file '
    + 'that was written while it kept none.';
  return versioning === 'on' || ask(Question, { title: 'Restore all the same?', text, action: 'Restore' });
}

/** `newest` is what the list of versions has shown on top. */
export const restoreVersion = restoring('The version was not restored.', async (version, newest) => {
  if (!await isSafeOrWanted(version.bucket)) return;
  if (!await copyBack(version, newest, newest.isMarker)) {
    await refreshFile(version);
    throw new Error(`Somebody else wrote or deleted ${nameOf(version)} in the meantime.`);
  }
  publish();
  notices.update({ progress: `${nameOf(version)} is again as on ${dateAndSecond(version.modifiedAt)}` });
});

function askAboutFolders(files) {
  if (files.length === 0) throw new Error('These folders have no deleted files.');
  const text = 'These are all deleted files of what you have chosen, however long ago they were deleted.';
  return ask(Question, { title: `Restore ${plural(files.length, 'file')}?`, text, action: 'Restore' });
}

/** Takes entries of the list of deleted files. A folder stands for all deleted files in it and below it. */
export const restoreDeleted = restoring('Restoring has stopped.', async entries => {
  const files = await filesIn(entries, MAX_FILES, 'kepler restore', listDeletedPage);
  if (entries.some(entry => entry.isFolder) && !await askAboutFolders(files)) return;
  if (!await isSafeOrWanted(files[0].bucket)) return;
  const spared = [];
  let restored = 0;
  for (const file of files) {
    if (await copyBack(file, file.marker, true)) restored++;
    else spared.push(file);
    notices.update({ progress: `${number(restored)} of ${plural(files.length, 'file')} restored` });
  }
  publish();
  refresh();
  if (spared.length === 0) return;
  const what = theyWere(spared.length, spared[0]);
  const them = spared.length === 1 ? 'it' : 'them';
  notices.update({ error: { title: `${what} not restored.`, text: `Somebody else wrote ${them} in the meantime.` } });
});
