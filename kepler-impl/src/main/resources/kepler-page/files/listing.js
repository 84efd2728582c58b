// The entries of the open folder: its files or its deleted files. An entry is a FileInfo, or a place with `isFolder`.
import { onUserChange, userStore } from '../net/session.js';
import { byName } from '../ui/format.js';
import { findFile, listPage } from './calls.js';
import { listDeletedPage } from './history.js';
import { watchUsage } from './usage.js';

/** Beyond this, the user has to search. */
const MAX_ENTRIES = 100_000;

/** Pages of versions may have no deleted file at all. So the search for those ends after so many. */
const MAX_PAGES_OF_VERSIONS = 100;

/** Many small uploads must not sort the list once each. */
const PUBLISH_MILLIS = 100;

const NOTHING = { entries: [], pages: 0, next: undefined, error: null };

export const listing = userStore({ bucket: '', prefix: '', showsDeleted: false, search: '', ...NOTHING });

let byKey = new Map();
let publishing = null;

/** The running request, and what this page has changed since it began. Its answer may lack those changes. */
let loading = null;

onUserChange(() => byKey.clear());

/** Within one folder, the old entries stay until the new ones are there. */
export function showFolder(folder, search) {
  if (Object.entries(folder).some(([field, value]) => value !== listing.state[field])) {
    byKey = new Map();
    listing.update({ ...folder, search, ...NOTHING });
  }
  load(search);
}

export const isFull = () =>
  byKey.size >= MAX_ENTRIES || (listing.state.showsDeleted && listing.state.pages >= MAX_PAGES_OF_VERSIONS);

export function loadMore() {
  const { search, next, error } = listing.state;
  if (next && !loading && !error && !isFull()) load(search, next);
}

export const reload = () => load(loading?.search ?? listing.state.search);

/** Shows what others have written. A list of several pages would lose its position, so it stays as it is. */
export function refresh() {
  if (listing.state.pages === 1) reload();
}

/** Shows and returns what has the name of this file now. */
export async function refreshFile(file) {
  const current = await findFile(file);
  if (current) noteWritten(current);
  else noteDeleted(file);
  return current;
}

async function load(search, after) {
  const { bucket, prefix, showsDeleted, pages } = listing.state;
  const list = showsDeleted ? listDeletedPage : listPage;
  const own = { search, stop: new AbortController(), changes: [] };
  loading?.stop.abort();
  loading = own;
  try {
    const page = await list(bucket, { prefix: prefix + search, delimiter: '/', after }, own.stop.signal);
    own.stop.signal.throwIfAborted();
    if (!after) byKey = new Map();
    page.commonPrefixes.forEach(key => byKey.set(key, { bucket, key, isFolder: true }));
    page.files.forEach(file => byKey.set(file.key, file));
    listing.update({ search, next: page.next, pages: after ? pages + 1 : 1, error: null });
    own.changes.forEach(apply => apply());
    publish();
  } catch (error) {
    if (loading === own) listing.update({ error });
  } finally {
    if (loading === own) loading = null;
  }
}

/** Shows the noted changes now. */
export function publish() {
  clearTimeout(publishing);
  publishing = null;
  listing.update({ entries: [...byKey.values()] });
}

function change(bucket, apply) {
  watchUsage(bucket);
  if (bucket !== listing.state.bucket) return;
  apply();
  loading?.changes.push(apply);
  publishing ??= setTimeout(publish, PUBLISH_MILLIS);
}

export function noteWritten(file) {
  change(file.bucket, () => {
    const { bucket, prefix, showsDeleted, search } = listing.state;
    if (!file.key.startsWith(prefix + search)) return;
    const slash = file.key.indexOf('/', prefix.length + search.length);
    const entry = slash < 0 ? file : { bucket, key: file.key.slice(0, slash + 1), isFolder: true };
    if (showsDeleted) byKey.delete(file.key);
    else byKey.set(entry.key, entry);
  });
}

export function noteDeleted({ bucket, key, version }) {
  change(bucket, () => !listing.state.showsDeleted && byKey.get(key)?.version === version && byKey.delete(key));
}

const compare = (a, b) => Number(a > b) - Number(a < b);

/** Compares by code points, as the server does. Surrogates stand for higher ones than all other characters. */
function compareKeys(a, b) {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return compare(a.codePointAt(at) ?? -1, b.codePointAt(at) ?? -1);
}

/** Folders come first. Names that come in pages keep the order of the server, so that a new page goes to the end. */
export function sorted(entries, { field, isDescending }, isPaged) {
  const compareNames = isPaged ? compareKeys : byName;
  const compareFields = (a, b) => (field !== 'key' && compare(a[field], b[field])) || compareNames(a.key, b.key);
  return entries.toSorted((a, b) => compare(!a.isFolder, !b.isFolder) || (isDescending ? -1 : 1) * compareFields(a, b));
}
