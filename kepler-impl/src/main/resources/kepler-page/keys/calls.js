// The calls about access keys. None that writes is repeated: it could make a second key, or undo a later change.
import { call, callOnce } from '../net/api.js';

const PAGE_SIZE = 200;

const pathOf = ({ id }) => `/v1/access-keys/${encodeURIComponent(id)}`;

export const listKeys = (prefix, after, signal) =>
  call('GET', '/v1/access-keys', { query: { prefix: prefix || null, after, limit: PAGE_SIZE }, signal });

/** Returns the key with its `secret` and `token`, which no later call tells. */
export const createKey = json => callOnce('POST', '/v1/access-keys', { json });

export const patchKey = (key, json) => callOnce('PATCH', pathOf(key), { json });

export const deleteKey = key =>
  callOnce('DELETE', pathOf(key)).catch(problem => problem.kind === 'not-found' || Promise.reject(problem));
