// Holds the uploads of this tab, and starts them in order. They go on while the user looks at other places.
import { checkKey, folderOf } from '../files/names.js';
import { chooseTargets } from '../files/same-name.js';
import { onUserChange } from '../net/session.js';
import { number, plural } from '../ui/format.js';
import { announce } from '../ui/notices.js';
import { Store } from '../ui/store.js';
import { guardWork } from '../ui/unfinished.js';
import { isPhone } from '../ui/visible-rows.js';
import { totalMeter } from './rate-meter.js';
import { MAX_BODIES } from './transfer.js';
import { Upload } from './upload.js';

const MAX_UPLOADS = 10_000;
const REDRAW_MILLIS = 250;

let all = Upload.recallAll(onChange);
let isStartDue = false;
let redrawing = null;
let wasBusy = false;

export const uploads = new Store({ all, isUnfolded: !isPhone() || all.length > 0 });

const inState = state => all.filter(upload => upload.state === state);

/** Looks at the queue once, however many uploads a click has changed. Hidden tabs would slow a timer down. */
function onChange() {
  if (!isStartDue) queueMicrotask(startWaiting);
  isStartDue = true;
  redrawing ??= setTimeout(redraw);
}

function startWaiting() {
  all = all.filter(upload => upload.state !== 'removed');
  inState('waiting').slice(0, MAX_BODIES - inState('sending').length).forEach(upload => upload.send());
  isStartDue = false;
}

function redraw() {
  const sending = inState('sending');
  const isAllDone = all.length > 0 && inState('done').length === all.length;
  if (wasBusy && isAllDone) announce('All uploads are done');
  wasBusy = sending.length > 0;
  sending.forEach(upload => upload.transfer.meter.sample());
  totalMeter.sample();
  uploads.update({ all });
  redrawing = wasBusy ? setTimeout(redraw, REDRAW_MILLIS) : null;
}

export function requireRoomFor(count) {
  if (count + all.filter(upload => !upload.hasEnded).length > MAX_UPLOADS) {
    throw new Error(`The page uploads up to ${number(MAX_UPLOADS)} files at a time. Choose fewer, or use kepler put.`);
  }
}

const findInterrupted = (bucket, { file, key }) => inState('interrupted').find(upload =>
  upload.looksLike(file) && upload.target.bucket === bucket && folderOf(upload.target.key) === folderOf(key));

/** Each item is a `file` and its `key`. A file whose upload was interrupted goes on. */
export async function addUploads(bucket, items) {
  requireRoomFor(items.length);
  items.forEach(item => checkKey(item.key));
  const fresh = items.filter(item => !findInterrupted(bucket, item));
  await Promise.all(items.map(item => findInterrupted(bucket, item)?.resumeWith(item.file)));
  const targets = await chooseTargets(bucket, fresh.map(item => item.key));
  const added = targets.flatMap((target, index) => (target ? new Upload(fresh[index].file, target, onChange) : []));
  if (added.length === 0) return;
  if (all.length + added.length > MAX_UPLOADS) clearFinished();
  const addedAt = Date.now();
  all = [...all, ...added.map(upload => Object.assign(upload, { addedAt }))];
  announce(`Uploading ${plural(added.length, 'file')}`);
  onChange();
}

export const clearFinished = () => all.filter(upload => upload.hasEnded).forEach(upload => upload.remove());

guardWork(() => all.some(upload => !upload.hasEnded && !['interrupted', 'changed'].includes(upload.state)));

// Tabs share the records. An upload that another tab still has is not interrupted, and must not be cancelled here.
const otherTabs = new BroadcastChannel('kepler-uploads');
otherTabs.onmessage = ({ data: { isQuestion, ownIds } }) => {
  const isOwn = upload => upload.state !== 'interrupted';
  if (isQuestion) otherTabs.postMessage({ ownIds: all.filter(isOwn).map(upload => upload.id) });
  else all = all.filter(upload => isOwn(upload) || !ownIds.includes(upload.id));
  onChange();
};
otherTabs.postMessage({ isQuestion: true });

onUserChange(() => {
  all.forEach(upload => upload.abandon());
  all = Upload.recallAll(onChange);
  uploads.update({ all, isUnfolded: !isPhone() || all.length > 0 });
  otherTabs.postMessage({ isQuestion: true });
});
