// Shows the content of a file. HTML is shown as text and SVG as an image, so no stored script ever runs.
import { useState } from 'preact/hooks';
import { connection } from '../net/connection.js';
import { bytes } from '../ui/format.js';
import { useLoaded } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { useStore } from '../ui/store.js';
import { Icon } from '../ui/widgets.js';
import { readBeginning, signLink } from './calls.js';
import { nameOf } from './names.js';

const MAX_IMAGE_BYTES = 20e6;
const TEXT_BYTES = 64_000;

/** A kind of preview, its content types, and its endings for files that were stored without a type. */
const KINDS = [
  ['image', /^image\//, /\.(png|jpe?g|gif|webp|avif)$/i],
  ['audio', /^audio\//, /\.(mp3|ogg|wav|flac|m4a)$/i],
  ['video', /^video\/(?!mp2t)/, /\.(mp4|webm)$/i], // Browsers take TypeScript for mp2t, which none of them plays.
  ['text', /^text\/|\b(json|ndjson|xml|yaml|toml|javascript|sh|sql)$/, /\.(txt|md|log|csv|json|ya?ml|toml|conf)$/i],
  ['pdf', /^application\/pdf$/],
];

function kindOf({ key, contentType }) {
  if (/;.*,.*\//.test(contentType)) return undefined; // Of several types, a browser would take the last.
  const type = contentType.split(';')[0].trim().toLowerCase();
  const isUntyped = type === 'application/octet-stream';
  return KINDS.find(([, types, endings]) => (isUntyped ? endings?.test(key) : types.test(type)))?.[0];
}

const Placeholder = ({ children }) =>
  html`<div class="preview none"><${Icon} name="file" size=${28}/><span>${children}</span></div>`;

/** The cut may go through the last character. */
const looksLikeText = text => !text.includes('\0') && !text.slice(0, -1).includes('\ufffd');

/** Source files have countless types, or none. So a file of no known `kind` is shown if it begins like a text. */
function TextPreview({ file, kind, label }) {
  const { value = '', error } = useLoaded(signal => readBeginning(file, TEXT_BYTES, signal), []);
  if (error) return html`<${Placeholder}>${error.message}<//>`;
  if (!kind && !(value && looksLikeText(value))) return html`<${Placeholder}>${value && 'No preview for this type.'}<//>`;
  const isCut = file.sizeBytes > TEXT_BYTES || new Blob([value]).size > Math.max(file.sizeBytes, TEXT_BYTES - 4);
  return html`
    <pre class="preview code" tabindex="0" role="group" aria-label=${label}>${value}</pre>
    ${isCut && html`<small>This is only the beginning. Download the file to see all of it.</small>`}`;
}

function LinkedPreview({ file, kind, label }) {
  const { value: link, error } = useLoaded(() => signLink(file), []);
  const [failure, setFailure] = useState(null);
  // An element does not tell whether the format or the node was the trouble.
  const explain = () => readBeginning(file, 1)
    .then(() => 'This browser cannot show this file. Download it.', problem => problem.message)
    .then(setFailure);
  if (error || failure) return html`<${Placeholder}>${failure ?? error.message}<//>`;
  if (kind === 'pdf') {
    return html`<${Placeholder}><a href=${link} target="_blank" rel="noopener">Open the PDF in a new tab</a><//>`;
  }
  const attributes = { class: `preview ${kind}`, src: link, onError: explain };
  if (!link) return html`<div class=${attributes.class}></div>`;
  if (kind === 'image') return html`<img draggable=${false} alt=${label} ...${attributes}/>`;
  return html`<${kind} controls preload="metadata" aria-label=${label} ...${attributes}/>`;
}

export function Preview({ file }) {
  const origin = useStore(connection, state => state.origin);
  const kind = kindOf(file);
  const label = `Preview of ${nameOf(file)}`;
  if (file.sizeBytes === 0) return html`<${Placeholder}>This file is empty.<//>`;
  if (kind === 'image' && file.sizeBytes > MAX_IMAGE_BYTES) {
    return html`<${Placeholder}>No preview for images above ${bytes(MAX_IMAGE_BYTES)}.<//>`;
  }
  return html`<${!kind || kind === 'text' ? TextPreview : LinkedPreview} key=${origin} ...${{ file, kind, label }}/>`;
}
