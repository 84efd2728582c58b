// The holds, the encryption and the tags of the open file, as rows of its facts.
import { call, clusterMillis } from '../net/api.js';
import { mayChangeSettings } from '../net/rights.js';
import { dateAndTime } from '../ui/format.js';
import { useLoaded } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { pathOf } from './calls.js';
import { visible } from './names.js';

/** Notes change without a new version, so those in the listing of the folder may be old. */
async function loadNotes(file, signal) {
  const query = { version: file.isPast ? file.version : null };
  const found = await call('GET', pathOf('notes', file), { query, signal });
  if (found?.file.version !== file.version) throw new Error('Somebody has replaced or deleted this version.');
  return found.file.notes ?? {};
}

function holdsOf({ mode = 'none', until, legal } = {}) {
  const hasEnded = Date.parse(until) <= clusterMillis();
  const retention = mode !== 'none' && `Retention (${mode}) ${hasEnded ? 'ended' : 'until'} ${dateAndTime(until)}`;
  return [legal && 'Legal hold', retention].filter(Boolean);
}

/** The note has the kind of the wrapping key, its name, and the wrapped data key. */
function encryptionOf(note) {
  if (note === undefined) return [];
  const [, kind, name] = note.match(/^(S3|KMS|CUSTOMER) (\S*) \S*$/) ?? [];
  if (kind === 'CUSTOMER') return ['With a key of the client (SSE-C)'];
  if (name) return [`With the key ${visible(name)}`];
  return [kind === 'S3' ? 'Not protected, because the node had no key file' : 'With an unknown key'];
}

function tagsOf(note = '{}') {
  try {
    return Object.entries(JSON.parse(note)).map(([name, value]) => visible(value === '' ? name : `${name} = ${value}`));
  } catch {
    return [visible(note)]; // A Java program can write any text into this note.
  }
}

const Row = ({ title, lines }) => html`
  <div class="fact-${title.toLowerCase()}">
    <dt>${title}</dt>
    <dd>${lines.length === 0 ? 'None' : lines.map(line => html`<p><bdi>${line}</bdi></p>`)}</dd>
  </div>`;

export function NoteFacts({ file }) {
  const { value: notes, error } = useLoaded(signal => loadNotes(file, signal), [file.key, file.version]);
  const unknown = !notes && [error ? `Unknown. ${error.message}` : '…'];
  // A node shows the notes of S3 only to a key with all permissions for the bucket.
  const hidden = !mayChangeSettings(file.bucket) && ['Hidden from your access key'];
  return html`
    <${Row} title="Holds" lines=${unknown || holdsOf(notes.hold)}/>
    <${Row} title="Encryption" lines=${hidden || unknown || encryptionOf(notes.pairs?.['s3.encryption'])}/>
    <${Row} title="Tags" lines=${hidden || unknown || tagsOf(notes.pairs?.['s3.tags'])}/>`;
}
