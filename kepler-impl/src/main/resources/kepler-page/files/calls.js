// The calls about files. A place is a `bucket` and a `key`. A target is a place with the `condition` of a write.
import { call, clusterMillis, urlOf } from '../net/api.js';

export const IF_ABSENT = { ifNoneMatch: '*' };
const PAGE_SIZE = 1000;

/** Long enough to watch a film, or to resume a download. */
const OWN_LINK_SECONDS = 6 * 3600;

/** A browser would resolve the keys "." and ".." in a path, so they go as a parameter. */
export const pathOf = (route, { bucket, key }) =>
  `/v1/${route}/${bucket}/${key === '.' || key === '..' ? '?key=' : ''}${encodeURIComponent(key)}`;

export const conditionHeaders = ({ ifMatch, ifNoneMatch }) => ({
  ...(ifMatch && { 'If-Match': `"${ifMatch}"` }),
  ...(ifNoneMatch && { 'If-None-Match': ifNoneMatch }),
});

const hex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');

/** Names a write, so that it happens at most once however often it is sent. See "Version ids" in docs/reference/http.md. */
export function newVersionHeader() {
  const random = crypto.getRandomValues(new Uint8Array(8));
  random[0] = 0x80 | (random[0] & 0x3f);
  // A time in the past is always safe, and one in the future would set the clocks of the nodes forward.
  const time = Math.floor(clusterMillis() - 2000).toString(16).padStart(12, '0');
  return { 'X-Kepler-Version-Id': `${time}84b9${hex(random)}` };
}

export const listPage = (bucket, query, signal) => call('GET', `/v1/files/${bucket}`, { query, signal });

/** Returns the file at a place, or undefined. */
export async function findFile({ bucket, key }) {
  const { files } = await listPage(bucket, { prefix: key, limit: 1 });
  return files.find(file => file.key === key);
}

export function copyFile(file, { bucket, key, condition }) {
  const from = { bucket: file.bucket, key: file.key, version: file.version };
  return call('POST', '/v1/copies', { json: { from, to: { bucket, key }, ...condition }, headers: newVersionHeader() });
}

/** Deletes only the version that the user has seen. */
export async function deleteFile(file) {
  const headers = { ...conditionHeaders({ ifMatch: file.version }), ...newVersionHeader() };
  await call('DELETE', pathOf('files', file), { headers, keepalive: true });
}

/** Returns an address that needs no key. Without a `version`, it shows whatever has the name. */
export async function signLink({ bucket, key, version }, { expiresInSeconds = OWN_LINK_SECONDS, download } = {}) {
  const { path } = await call('POST', '/v1/links', { json: { bucket, key, version, expiresInSeconds } });
  return urlOf(path, { download });
}

/** Passes the response with this version of a file to `read`, and returns what that returns. */
export function readFile(file, { headers, ...options }) {
  const query = { version: file.isPast ? file.version : null };
  const condition = conditionHeaders({ ifMatch: file.version });
  return call('GET', pathOf('files', file), { query, headers: { ...headers, ...condition }, ...options });
}

/** Unpacks the beginning of a compressed file, as far as it can. */
async function unpacked(bytes, format, byteCount) {
  // Small slices keep the output of each step small, and lose little when the stream fails at the end of the range.
  const slices = new ReadableStream({
    start(source) {
      for (let at = 0; at < bytes.byteLength; at += 256) source.enqueue(bytes.slice(at, at + 256));
      source.close();
    },
  });
  const reader = slices.pipeThrough(new DecompressionStream(format)).getReader();
  const pieces = [];
  for (let left = byteCount; left > 0;) {
    const { value } = await reader.read().catch(() => ({}));
    if (!value) break;
    pieces.push(value.subarray(0, left));
    left -= value.length;
  }
  return new Blob(pieces);
}

/** A browser fails on a range with Content-Encoding. So the page asks for the bytes as they are, and unpacks them itself. */
export async function readBeginning(file, byteCount, signal) {
  if (file.sizeBytes === 0) return '';
  const headers = { Range: `bytes=0-${byteCount - 1}`, 'X-Kepler-Keep-Encoded': 'true' };
  const read = async response => {
    const format = response.headers.get('X-Kepler-Content-Encoding')?.toLowerCase();
    if (format !== 'gzip' && format !== 'deflate') return response.text();
    return (await unpacked(await response.arrayBuffer(), format, byteCount)).text();
  };
  return readFile(file, { headers, signal, read });
}

/** Asks where the copies of a file are. `isComplete` is false if it has more than `maxChunks`. */
export async function loadCopies(file, signal, maxChunks = 20_000) {
  const chunks = [];
  for (;;) {
    const query = { from: chunks.length, limit: PAGE_SIZE };
    const page = await call('GET', pathOf('file-copies', file), { query, signal });
    if (page.version !== file.version) throw new Error('Somebody else wrote this file in the meantime.');
    chunks.push(...page.chunks);
    const isComplete = page.chunks.length < PAGE_SIZE;
    if (isComplete || chunks.length >= maxChunks) return { name: copiesOfName(page), chunks, isComplete };
  }
}

/** Gives the record with the file's name the shape of a chunk. */
const copiesOfName = ({ owners, holders }) =>
  ({ copies: owners.map(node => ({ node, state: holders.includes(node) ? 'live' : 'unconfirmed' })) });

export const liveCopies = chunk => chunk.copies.filter(copy => copy.state === 'live');
