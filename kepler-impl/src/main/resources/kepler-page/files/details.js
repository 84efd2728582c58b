import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { may } from '../net/rights.js';
import { session } from '../net/session.js';
import { useClipboard } from '../ui/clipboard.js';
import { ask, Field } from '../ui/dialogs.js';
import { bytes, dateAndTime, plural } from '../ui/format.js';
import { useLoaded } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Dialog, Icon, IconButton } from '../ui/widgets.js';
import { copyTo, download, remove, rename } from './actions.js';
import { signLink } from './calls.js';
import { Copies } from './copies.js';
import { baseName, folderOf, Name, nameOf } from './names.js';
import { NoteFacts } from './notes.js';
import { Preview } from './preview.js';
import { restoreDeleted } from './restore.js';
import { useVersioning } from './settings.js';
import { Versions } from './versions.js';

const LINK_LIFETIMES = [['1 hour', 3600], ['1 day', 86_400], ['7 days', 604_800]];

function ShareDialog({ file, close }) {
  const [expiresInSeconds, setLifetime] = useState(86_400);
  const sign = async () => ({ [expiresInSeconds]: await signLink(file, { expiresInSeconds }) });
  const { value: links, error } = useLoaded(sign, [expiresInSeconds]);
  const link = links?.[expiresInSeconds]; // The last link may have another lifetime than the one that is shown.
  const { copy, isCopied } = useClipboard(link);
  const isKept = useVersioning(file.bucket) === 'on';
  return html`
    <${Dialog} title="Share ${nameOf(file)}" onClose=${close}>
      <p>Anybody with the link can read this version of the file. It ends early if your key is removed.</p>
      <p class="warn-text" hidden=${isKept}>The link stops working if the file is renamed, replaced or deleted.</p>
      <label class="field">Valid for
        <select value=${expiresInSeconds} onChange=${event => setLifetime(Number(event.target.value))}>
          ${LINK_LIFETIMES.map(([name, seconds]) => html`<option value=${seconds}>${name}</option>`)}
        </select>
      </label>
      <${Field} label="Link" name="link" readonly value=${link ?? ''} onFocus=${event => event.target.select()}/>
      ${error && html`<p class="wrong" role="alert">${error.message}</p>`}
      <div class="does">
        <button class="main" disabled=${!link} onClick=${copy}>${isCopied ? 'Copied' : 'Copy link'}</button>
        <button class="quiet" onClick=${close}>Close</button>
      </div>
    <//>`;
}

function Actions({ file, onShow }) {
  const [showsMore, setShowsMore] = useState(false);
  const mayWrite = may('write', file.bucket);
  return html`
    <div class="does">
      <button class="main" onClick=${() => download([file])}><${Icon} name="down"/>Download</button>
      ${session.state.auth === 'keys' && html`<button onClick=${() => ask(ShareDialog, { file })}>Share link</button>`}
      <${IconButton} icon="more" kind="more" label=${mayWrite ? 'Rename, copy or delete' : 'Copy'}
        hidden=${!may('write')} aria-expanded=${showsMore} onClick=${() => setShowsMore(!showsMore)}/>
    </div>
    <div class="does" hidden=${!showsMore}>
      <button hidden=${!mayWrite} onClick=${() => rename(file).then(renamed => renamed && onShow(renamed.key))}>
        Rename…
      </button>
      <button onClick=${() => copyTo([file], folderOf(file.key))}>Copy to…</button>
      <button class="danger" hidden=${!mayWrite} onClick=${() => remove([file])}><${Icon} name="trash"/>Delete</button>
    </div>`;
}

const DeletedActions = ({ file }) => html`
  <div class="does">
    <button class="main" hidden=${!may('write', file.bucket)} onClick=${() => restoreDeleted([file])}>
      <${Icon} name="again"/>Restore
    </button>
    <button onClick=${() => download([file])}><${Icon} name="down"/>Download</button>
  </div>`;

function Facts({ file }) {
  const { sizeBytes, modifiedAt, contentType, version, marker } = file;
  const { copy, isCopied } = useClipboard(version);
  return html`
    <dl>
      <div><dt>Size</dt><dd>
        ${bytes(sizeBytes)} <span class="faint num" hidden=${sizeBytes < 1000}>(${plural(sizeBytes, 'byte')})</span>
      </dd></div>
      <div><dt>${marker ? 'Deleted' : 'Changed'}</dt><dd>${dateAndTime(modifiedAt)}</dd></div>
      <div><dt>Type</dt><dd>${contentType}</dd></div>
      <div><dt>Version</dt><dd class="code">
        ${version.slice(0, 12)}…
        <${IconButton} icon=${isCopied ? 'check' : 'copy'} kind="small" label="Copy the whole version id"
          onClick=${copy}/>
      </dd></div>
      <${NoteFacts} key=${version} file=${file}/>
    </dl>`;
}

/** Shows one version of a file. `onShow` gets the key of the file to show instead, or null. */
export function Details({ file, onShow }) {
  const panel = useRef();
  const close = () => onShow(null);
  const hasVersions = (useVersioning(file.bucket) ?? 'off') !== 'off' || file.versioned;
  useLayoutEffect(() => panel.current.focus(), []);
  return html`
    <aside class="details" ref=${panel} tabindex="-1" aria-label="About ${nameOf(file)}">
      <header>
        <${IconButton} icon="back" kind="back" label="Back to the list" onClick=${close}/>
        <h2><${Name} of=${baseName(file.key)}/></h2>
        <${IconButton} icon="close" label="Close" onClick=${close}/>
      </header>
      <${Preview} file=${file}/>
      <${file.marker ? DeletedActions : Actions} file=${file} onShow=${onShow}/>
      <${Facts} file=${file}/>
      ${hasVersions && html`<${Versions} file=${file}/>`}
      ${!file.marker && html`<${Copies} file=${file}/>`}
    </aside>`;
}
