// Reads and changes the settings of a bucket.
import { call } from '../net/api.js';
import { may } from '../net/rights.js';
import { userStore } from '../net/session.js';
import { useStore } from '../ui/store.js';

/** The versioning of each bucket whose settings the page has read. */
const known = userStore({ versioning: new Map() });

const pathOf = bucket => `/v1/buckets/${bucket}/settings`;

async function read(response) {
  const { name, settings } = await response.json();
  const complete = { versioning: 'off', ...settings };
  known.update({ versioning: new Map(known.state.versioning).set(name, complete.versioning) });
  return { ...complete, etag: response.headers.get('ETag') };
}

/** Returns the settings with their `etag`. */
export const loadSettings = (bucket, signal) => call('GET', pathOf(bucket), { read, signal });

/** Returns the expiry rules of a bucket with these settings. */
export const loadExpiry = async (bucket, { notes = {} }, signal) => (notes['kepler.expiry']
  ? (await call('GET', `/v1/buckets/${bucket}/expiry`, { read: response => response.json(), signal })).rules
  : []);

/** Returns "off", "on" or "suspended". It is undefined if the page cannot tell. */
export const loadVersioning = async (bucket, signal) =>
  (may('read', bucket) ? (await loadSettings(bucket, signal).catch(() => null))?.versioning : undefined);

/** The versioning as the page has last read it. */
export const useVersioning = bucket => useStore(known, state => state.versioning.get(bucket));

/** Changes the versioning that the user has seen, and keeps all other settings as they are now. */
export async function changeVersioning(bucket, seen, versioning) {
  const { etag, ...settings } = await loadSettings(bucket);
  if (settings.versioning === versioning) return;
  if (settings.versioning !== seen) throw new Error('Somebody else changed the versioning in the meantime.');
  try {
    await call('PUT', pathOf(bucket), { json: { ...settings, versioning }, headers: { 'If-Match': etag }, read });
  } catch (problem) {
    // An attempt whose answer was lost may have made the change.
    if (problem.kind !== 'precondition-failed') throw problem;
    if (await loadVersioning(bucket) !== versioning) throw new Error(problem.detail, { cause: problem });
  }
}
