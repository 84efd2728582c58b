// Sends the bytes of one upload: a small file in one put, a large one in parts that any node takes.
import { conditionHeaders, newVersionHeader, pathOf } from '../files/calls.js';
import { call, request, retry } from '../net/api.js';
import { limiter } from '../net/waiting.js';
import { sum } from '../ui/format.js';
import { RateMeter, totalMeter } from './rate-meter.js';
import { sha256 } from './sha256.js';

const MAX_PUT_BYTES = 16 * 2 ** 20;

/** A browser has six connections to a node. The event stream and clicks need the others. */
export const MAX_BODIES = 3;

const inTurn = limiter(MAX_BODIES);

export class FileChangedError extends Error {
  message = 'The file changed while it was sent. Upload it again.';
}

/** A browser refuses to read a file that has changed since the user chose it. */
async function read(blob) {
  const content = await blob.arrayBuffer().catch(() => null);
  if (content?.byteLength !== blob.size) throw new FileChangedError();
  return content;
}

function responseOf(xhr) {
  const lines = xhr.getAllResponseHeaders().split('\r\n').filter(Boolean);
  return new Response(xhr.responseText, { status: xhr.status, headers: lines.map(line => line.split(/: ?(.*)/, 2)) });
}

/** Works like fetch, which cannot tell how much of a body it has sent. */
const fetchWithProgress = onProgress => (url, { method, headers, body, signal }) => new Promise((resolve, reject) => {
  signal.throwIfAborted();
  const xhr = new XMLHttpRequest();
  xhr.open(method, url);
  Object.entries(headers).forEach(([name, value]) => xhr.setRequestHeader(name, value));
  xhr.upload.onprogress = event => onProgress(event.loaded);
  xhr.onloadend = () => {
    signal.onabort = null;
    if (xhr.status === 0) reject(new TypeError('the connection has failed'));
    else resolve(responseOf(xhr));
  };
  signal.onabort = () => xhr.abort();
  xhr.send(body);
});

/** In an encrypted bucket, a salt follows the hash. A completion can choose a part without it. */
const hashIn = tag => tag.split(' ')[0];

const hasPart = (status, part) => status.parts.some(([first, last]) => first <= part && part <= last);
const partOf = (file, { partSizeBytes }, part) => file.slice((part - 1) * partSizeBytes, part * partSizeBytes);

const callUpload = (method, upload, options) =>
  call(method, pathOf('uploads', upload.target), { query: { upload: upload.id }, ...options });

/** Returns null if the cluster does not know the upload any more. */
const findStatus = (upload, options) =>
  callUpload('GET', upload, options).catch(problem => (problem.kind === 'not-found' ? null : Promise.reject(problem)));

const findDetails = (upload, options) => findStatus(upload, { query: { upload: upload.id, details: true }, ...options });

/**
 * Compares every stored part with this file. Returns null if one differs, and otherwise the `tags` by part. They prove
 * nothing unless the upload `isOpen`.
 */
export async function compareStoredParts(upload, file) {
  const status = await findDetails(upload);
  const tags = new Map();
  for (const { part, tag } of status?.details ?? []) {
    if (hashIn(tag) !== sha256(await read(partOf(file, status, part)))) return null;
    tags.set(part, hashIn(tag));
  }
  return { tags, isOpen: status?.state === 'open' };
}

/** Frees the stored parts. If that fails, the cluster frees them after a week. */
export const abortParts = upload => callUpload('DELETE', upload).catch(() => {});

/** One run of an upload, until it is done, fails or is stopped. It notes its progress in the upload. */
export class Transfer {
  #upload;
  #stop = new AbortController();
  #retrying;

  /** Bytes that have left the browser, for each part that is not confirmed yet. */
  #unconfirmed = new Map();

  /** Why the transfer waits, if it does. */
  delay = null;

  meter = new RateMeter();

  constructor(upload) {
    this.#upload = upload;
    this.#retrying = { signal: this.#stop.signal, onDelay: delay => Object.assign(this, { delay }) };
  }

  get unconfirmedBytes() {
    return sum([...this.#unconfirmed.values()], bytes => bytes);
  }

  get #contentType() {
    return this.#upload.file.type || 'application/octet-stream';
  }

  /** Returns the stored file with its receipt. */
  run() {
    return this.#upload.size <= MAX_PUT_BYTES ? this.#putWhole() : this.#putInParts();
  }

  stop() {
    this.#stop.abort();
  }

  /** Reads the file first, so that a change on the disk cannot store a mix of two contents. */
  async #putWhole() {
    const { file, target } = this.#upload;
    const body = await read(file);
    // The id outlives a pause, because the put may have happened before it.
    this.#upload.versionHeader ??= newVersionHeader();
    const { versionHeader } = this.#upload;
    const headers = { 'Content-Type': this.#contentType, ...conditionHeaders(target.condition), ...versionHeader };
    this.#upload.mayBeWritten = true;
    return retry(() => this.#put('files', 1, { headers, body }), this.#retrying);
  }

  async #putInParts() {
    const upload = this.#upload;
    const find = upload.tags ? findDetails : findStatus;
    const status = (upload.id && await find(upload, this.#retrying)) || await this.#begin();
    const stored = new Map(status.details?.map(({ part, tag }) => [part, hashIn(tag)]));
    const isStored = part => hasPart(status, part) && (!upload.tags || upload.tags.get(part) === stored.get(part));
    const all = Array.from({ length: Math.ceil(upload.size / status.partSizeBytes) }, (_, index) => index + 1);
    const missing = status.state === 'open' ? all.filter(part => !isStored(part)) : [];
    upload.noteStored(upload.size - sum(missing, part => partOf(upload.file, status, part).size));
    await Promise.all(Array.from({ length: MAX_BODIES }, async () => {
      while (missing.length > 0) await this.#putPart(status, missing.shift());
    }));
    await this.#requireUnchanged();
    upload.mayBeWritten = true;
    const json = upload.tags ? { parts: all.map(part => ({ part, tag: upload.tags.get(part) })) } : undefined;
    return callUpload('POST', upload, { json, headers: conditionHeaders(upload.target.condition), ...this.#retrying });
  }

  async #begin() {
    const { size, target } = this.#upload;
    const json = { sizeBytes: size, contentType: this.#contentType, ...target.condition };
    const { upload: id, partSizeBytes } = await call('POST', pathOf('uploads', target), { json, ...this.#retrying });
    this.#upload.noteBegun(id);
    return { state: 'open', partSizeBytes, parts: [] };
  }

  async #putPart(status, part) {
    const upload = this.#upload;
    const body = partOf(upload.file, status, part);
    let attempts = 0;
    await retry(async () => {
      // Perhaps only the answer was lost.
      if (attempts++ > 0 && !upload.tags && hasPart(await callUpload('GET', upload, this.#retrying), part)) return;
      await this.#requireUnchanged();
      const { tag } = await this.#put('uploads', part, { query: { upload: upload.id, part }, body });
      upload.tags?.set(part, hashIn(tag));
    }, this.#retrying);
    upload.noteStored(upload.storedBytes + body.size);
  }

  #requireUnchanged() {
    return read(this.#upload.file.slice(-1));
  }

  #put(route, part, options) {
    const send = fetchWithProgress(bytes => {
      [this.meter, totalMeter].forEach(meter => meter.add(bytes - (this.#unconfirmed.get(part) ?? 0)));
      this.#unconfirmed.set(part, bytes);
      this.delay = null;
    });
    const path = pathOf(route, this.#upload.target);
    return inTurn(() => request('PUT', path, { ...options, send, signal: this.#stop.signal }))
      .finally(() => this.#unconfirmed.delete(part));
  }
}
