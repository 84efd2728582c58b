// The calls about access keys. None that writes is repeated: it could make a second key, or undo a later change.
import { call, callOnce } from '../net/api.js';
import { Problem } from '../net/problem.js';

const PAGE_SIZE = 200;

const pathOf = ({ id }) => `/v1/access-keys/${encodeURIComponent(id)}`;

/** A node cannot search by name, so a search asks for all keys at once. */
export const listKeys = (wantsAll, after, signal) =>
  call('GET', '/v1/access-keys', { query: wantsAll ? {} : { after, limit: PAGE_SIZE }, signal });

export const loadKey = key => call('GET', pathOf(key));

/** Returns the key with its `secret` and `token`, which no later call tells. */
export const createKey = json => callOnce('POST', '/v1/access-keys', { json });

/**
 * Fails unless each field that it replaces still is as in `key`. A node of an older release cannot check that, and
 * refuses. Disabling a key brings nothing back, so it needs no check, and works at every node.
 */
export function patchKey(key, changes) {
  if (changes.disabled && Object.keys(changes).length === 1) return callOnce('PATCH', pathOf(key), { json: changes });
  const expected = Object.fromEntries(Object.keys(changes).map(field => [field, key[field] ?? null]));
  if (changes.rights) expected.offline = Boolean(key.offline);
  return callOnce('PATCH', pathOf(key), { json: { ...changes, expected } })
    .catch(problem => Promise.reject(/field 'expected'/.test(problem.detail) ? new Problem('no-such-route') : problem));
}

export const deleteKey = key =>
  callOnce('DELETE', pathOf(key)).catch(problem => problem.kind === 'not-found' || Promise.reject(problem));
