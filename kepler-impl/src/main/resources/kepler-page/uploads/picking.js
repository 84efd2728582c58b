// Gets files from the user: through the browser's dialog, or by drag and drop.
import { useState } from 'preact/hooks';
import { Name } from '../files/names.js';
import { useWindowEvent } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { report } from '../ui/notices.js';
import { addUploads, requireRoomFor } from './queue.js';

const reportRefusal = error => report(error, 'Nothing was uploaded.');
const carriesFiles = event => event.dataTransfer.types.includes('Files');

/** Returns no files if the user cancels. */
export function pickFiles(attributes) {
  const input = Object.assign(document.createElement('input'), { type: 'file', hidden: true, ...attributes });
  document.body.append(input);
  return new Promise(resolve => {
    input.onchange = () => resolve([...input.files]);
    input.oncancel = () => resolve([]);
    input.click();
  }).finally(() => input.remove());
}

export async function pickAndUpload(bucket, prefix, { isFolder = false } = {}) {
  const files = await pickFiles(isFolder ? { webkitdirectory: true } : { multiple: true });
  const items = files.map(file => ({ file, key: prefix + (file.webkitRelativePath || file.name) }));
  await addUploads(bucket, items).catch(reportRefusal);
}

/** Adds the file, or all files below the folder, to `items`. */
async function collect(entry, prefix, items) {
  if (entry.isFile) {
    items.push({ file: await new Promise((...callbacks) => entry.file(...callbacks)), key: prefix + entry.name });
    return;
  }
  const reader = entry.createReader();
  const nextBatch = () => new Promise((...callbacks) => reader.readEntries(...callbacks));
  for (let batch = await nextBatch(); batch.length > 0; batch = await nextBatch()) {
    for (const child of batch) await collect(child, `${prefix}${entry.name}/`, items);
    requireRoomFor(items.length);
  }
}

async function uploadDropped(dataTransfer, bucket, prefix) {
  // The browser takes the items away at the first await.
  const dropped = [...dataTransfer.items].map(item => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
  const items = [];
  for (const { entry, file } of dropped) {
    if (entry?.isDirectory) await collect(entry, prefix, items);
    else if (file) items.push({ file, key: prefix + file.name });
  }
  if (items.length === 0) throw new Error('What you dropped holds no file. A folder exists once it holds one.');
  await addUploads(bucket, items);
}

export function DropZone({ bucket, prefix }) {
  // The pointer enters the next element before it leaves the last one. So it has left the page if both are the same.
  const [entered, setEntered] = useState(null);
  useWindowEvent('dragenter', event => carriesFiles(event) && setEntered(event.target));
  useWindowEvent('dragleave', event => setEntered(last => (last === event.target || !last?.isConnected ? null : last)));
  useWindowEvent('dragover', event => Object.assign(event.dataTransfer, { dropEffect: 'copy' }));
  useWindowEvent('drop', event => {
    setEntered(null);
    if (carriesFiles(event)) uploadDropped(event.dataTransfer, bucket, prefix).catch(reportRefusal);
  });
  return entered && html`<div class="drop"><p>Drop to upload to <b><${Name} of="${bucket}/${prefix}"/></b></p></div>`;
}

// Where no folder is open, a browser would replace the page by the dropped file, and end all uploads.
for (const type of ['dragover', 'drop']) {
  addEventListener(type, event => {
    if (!carriesFiles(event)) return;
    event.preventDefault();
    if (type === 'dragover') event.dataTransfer.dropEffect = 'none';
  }, true);
}
