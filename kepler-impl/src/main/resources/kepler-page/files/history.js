// Reads the versions that a bucket keeps. A past version is a FileInfo with `isPast`, which is read by its id.
import { call } from '../net/api.js';
import { limiter } from '../net/waiting.js';
import { pathOf } from './calls.js';

const VERSIONS_PER_PAGE = 20;

/** A folder with more pages of versions is listed without proof that it has a deleted file. */
const MAX_PAGES_PER_FOLDER = 10;

const inTurn = limiter(3);

const listVersions = (bucket, query, signal) => call('GET', `/v1/versions/${bucket}`, { query, signal });

/** Returns the `versions` of one file, the newest first, and the `next` `afterVersion` if there may be more. */
export async function versionsOf({ bucket, key }, afterVersion, signal) {
  const query = { prefix: key, limit: VERSIONS_PER_PAGE, after: afterVersion && key, afterVersion };
  const page = await listVersions(bucket, query, signal);
  const versions = page.versions.filter(({ file }) => file.key === key)
    .map(({ file, marker, newest }) => ({ ...file, isPast: true, isMarker: marker, isNewest: newest }));
  return { versions, next: page.next === key ? page.nextVersion : undefined };
}

/** The id of the newest version or marker of a name, or undefined. */
export const newestIdOf = async place => (await call('GET', pathOf('notes', place)))?.file.version;

/**
 * Lists deleted files as `listPage` lists the others. Each is its last version, with its `marker` and the time of the
 * delete. A page may end between the two, so `next` carries the marker along.
 */
export async function listDeletedPage(bucket, { after: { openMarker, ...position } = {}, ...query }, signal) {
  const page = await listVersions(bucket, { ...query, ...position }, signal);
  const files = [];
  let waiting = openMarker;
  for (const { file, marker, newest } of page.versions) {
    if (newest) waiting = marker ? file : undefined;
    if (marker || waiting?.key !== file.key) continue;
    files.push({ ...file, isPast: true, marker: waiting, modifiedAt: waiting.modifiedAt });
    waiting = undefined;
  }
  // Without `afterVersion`, the next page skips the older versions of the last name.
  const rest = waiting && waiting.key === page.next && { openMarker: waiting, afterVersion: page.nextVersion };
  const wanted = await Promise.all(page.commonPrefixes.map(prefix => inTurn(() => hasDeleted(bucket, prefix, signal))));
  const commonPrefixes = page.commonPrefixes.filter((_, index) => wanted[index]);
  return { files, commonPrefixes, next: page.next && { after: page.next, ...rest } };
}

async function hasDeleted(bucket, prefix, signal) {
  let after;
  for (let pages = 0; pages < MAX_PAGES_PER_FOLDER; pages++) {
    const { files, next } = await listDeletedPage(bucket, { prefix, after }, signal);
    if (files.length > 0 || !next) return files.length > 0;
    after = next;
  }
  return true;
}
