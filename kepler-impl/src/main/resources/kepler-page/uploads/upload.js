import { noteWritten, refresh } from '../files/listing.js';
import { nameOf } from '../files/names.js';
import { freeTarget, replacingCondition } from '../files/same-name.js';
import { NOBODY, session } from '../net/session.js';
import { announce } from '../ui/notices.js';
import { forget, recallAll, remember } from '../ui/storage.js';
import { abortParts, compareStoredParts, FileChangedError, Transfer } from './transfer.js';

/** The cluster keeps parts for a week after the last one. */
const RECORD_LIFE_MILLIS = 7 * 86_400_000;
const RECORD = 'upload.';

/** After these problems, the upload has not changed the file. Its id would get the same refusal again. */
const REFUSALS = ['precondition-failed', 'forbidden', 'quota-exceeded', 'not-found', 'invalid-request'];

/**
 * One file on its way into the cluster.
 *
 *   waiting -> sending -> done
 *   waiting, sending -> paused -> waiting
 *   sending -> failed -> waiting
 *   sending -> conflict -> waiting    somebody else wrote the name, and the user decides
 *   sending -> changed                the file on the disk is not the same any more
 *   interrupted -> waiting            after a reload, the user chooses the file again
 *   any -> cancelled                  the user has removed it, but a node may write the file all the same
 *   any -> removed
 */
export class Upload {
  state = 'waiting';
  error = null;

  /** The same for all files of one drop. */
  addedAt = 0;

  /** Names an upload in parts, once it has begun. */
  id = null;

  /** Names a put of the whole file, once it has begun. */
  versionHeader = null;

  /** Whether the request that writes the file has left the browser. Nothing can call it back. */
  mayBeWritten = false;

  storedBytes = 0;

  /** After a reload, the tags of the parts that are known to be of `file`. A part from before can still arrive. */
  tags = null;

  /** Set while a chosen file is compared with the stored parts, which reads as many bytes. */
  isComparing = false;

  /** Set while sending. */
  transfer = null;

  /** The FileInfo with its receipt, when done. */
  stored = null;

  #onChange;
  #user = session.state.user;
  #replacing;

  /** While the upload is interrupted, `file` has only name, size and date. */
  constructor(file, target, onChange) {
    this.file = file;
    this.size = file.size;
    this.target = target;
    this.#onChange = onChange;
  }

  /** Returns the unfinished uploads in parts that this browser remembers for the present user. */
  static recallAll(onChange) {
    const isExpired = record => Date.now() - record.savedAt > RECORD_LIFE_MILLIS;
    recallAll(RECORD).filter(isExpired).forEach(record => forget(RECORD + record.id));
    const isOwn = ({ user = NOBODY }) => user === session.state.user;
    return recallAll(RECORD).filter(isOwn).map(({ file, target, id, storedBytes }) =>
      Object.assign(new Upload(file, target, onChange), { state: 'interrupted', id, storedBytes }));
  }

  get name() {
    return nameOf(this.target);
  }

  get doneBytes() {
    return this.state === 'done' ? this.size : this.storedBytes + (this.transfer?.unconfirmedBytes ?? 0);
  }

  get hasEnded() {
    return this.state === 'done' || this.state === 'cancelled';
  }

  get isActive() {
    return this.state === 'waiting' || this.state === 'sending';
  }

  #become(state, error = null) {
    if (this.state === 'removed') return;
    this.transfer?.stop();
    this.transfer = state === 'sending' ? new Transfer(this) : null;
    Object.assign(this, { state, error });
    if (error) announce(`${this.name} is not uploaded. ${error.message}`);
    this.#onChange();
  }

  async send() {
    this.#become('sending');
    const { transfer } = this;
    try {
      this.stored = await transfer.run();
      forget(RECORD + this.id);
      noteWritten(this.stored);
      this.#become('done');
    } catch (error) {
      if (this.transfer === transfer) await this.#fail(error).catch(further => this.#become('failed', further));
    }
  }

  async #fail(error) {
    if (REFUSALS.includes(error.kind)) Object.assign(this, { mayBeWritten: false, versionHeader: null });
    if (error.kind === 'precondition-failed') {
      // "Replace" is about the version that is there while the user is asked, and about no later one.
      this.#replacing = await replacingCondition(this.target);
      if (error.wasOvertaken) this.#dropParts(); // An upload writes its file once at most.
      this.#become('conflict', error);
      refresh();
    } else if (error instanceof FileChangedError) {
      this.#become('changed', error);
      this.#dropParts();
    } else {
      this.#become('failed', error);
    }
  }

  pause() {
    if (this.isActive) this.#become('paused');
  }

  goOn() {
    if (this.state === 'paused' || this.state === 'failed') this.#become('waiting');
  }

  replace() {
    if (this.state !== 'conflict') return;
    // A join can change the condition with which the upload began, but cannot drop it.
    if (Object.keys(this.#replacing).length === 0) this.#dropParts();
    this.target = { ...this.target, condition: this.#replacing };
    this.#become('waiting');
  }

  /** Parts belong to a name, so they are sent again. */
  async keepBoth() {
    const target = await freeTarget(this.target);
    if (this.state !== 'conflict') return;
    this.#dropParts();
    this.target = target;
    this.#become('waiting');
  }

  looksLike(file) {
    return ['name', 'size', 'lastModified'].every(field => file[field] === this.file[field]);
  }

  async resumeWith(file) {
    const same = this.looksLike(file) && await this.#compareWith(file);
    if (this.state !== 'interrupted') return;
    if (same) {
      this.tags = same.tags;
      // An upload that was completed before the reload has no parts to compare, and may have another content.
      if (!same.isOpen) this.#dropParts();
      this.file = file;
      this.#become('waiting');
    } else {
      this.#become('interrupted', new Error('This is another file, or it has changed. Choose the same one or cancel.'));
    }
  }

  async #compareWith(file) {
    this.isComparing = true;
    this.#onChange();
    try {
      return await compareStoredParts(this, file);
    } finally {
      this.isComparing = false;
      this.#onChange();
    }
  }

  remove() {
    const isUnsure = this.mayBeWritten && !this.hasEnded;
    if (!this.hasEnded) this.#dropParts();
    this.#become(isUnsure ? 'cancelled' : 'removed');
    if (isUnsure) refresh();
  }

  /** Leaves no trace in the browser. The cluster frees the parts after a week. */
  abandon() {
    forget(RECORD + this.id);
    this.#become('removed');
  }

  #dropParts() {
    if (!this.id) return;
    abortParts(this);
    forget(RECORD + this.id);
    Object.assign(this, { id: null, tags: null, storedBytes: 0 });
  }

  /** Replaces the id. The cluster may have forgotten an earlier one. */
  noteBegun(id) {
    forget(RECORD + this.id);
    Object.assign(this, { id, tags: null });
  }

  noteStored(storedBytes) {
    const { id, target, file: { name, size, lastModified } } = this;
    this.storedBytes = storedBytes;
    const file = { name, size, lastModified };
    remember(RECORD + id, { id, target, file, storedBytes, user: this.#user, savedAt: Date.now() });
  }
}
