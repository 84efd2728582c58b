// What the buttons of the Keys view do. Each tells `note` the id of the key, and the key as it is now or null.
import { useState } from 'preact/hooks';
import { visible } from '../files/names.js';
import { reloadSession } from '../net/api.js';
import { session } from '../net/session.js';
import { useClipboard } from '../ui/clipboard.js';
import { ask, Field, FormDialog, Question } from '../ui/dialogs.js';
import { useWindowEvent } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { announce, dismissOutcomes, report } from '../ui/notices.js';
import { Dialog, IconButton } from '../ui/widgets.js';
import { createKey, deleteKey, loadKey, patchKey } from './calls.js';
import { changesOf, KeyFields } from './form.js';

const isOwn = key => key.id === session.state.id;

function CopiedField({ label, name, value }) {
  const { copy, isCopied } = useClipboard(value);
  return html`
    <div class="copied">
      <${Field} ...${{ label, name, value }} class="code" readonly onFocus=${event => event.target.select()}/>
      <${IconButton} icon=${isCopied ? 'check' : 'copy'} label="Copy: ${label}" onClick=${copy}/>
    </div>`;
}

function SecretDialog({ name, id, secret, token, close }) {
  const [isAsking, setAsking] = useState(false);
  useWindowEvent('beforeunload', event => event.preventDefault());
  return html`
    <${Dialog} title="The key of ${visible(name)}" onClose=${() => setAsking(true)}>
      <p>Copy it now. Nobody can show you its secret again.</p>
      <${CopiedField} label="Whole key, for this page and KEPLER_KEY" name="token" value=${token}/>
      <${CopiedField} label="Access key id, for S3" name="keyId" value=${id}/>
      <${CopiedField} label="Secret access key, for S3" name="secret" value=${secret}/>
      ${isAsking && html`<p class="wrong" role="alert">Have you copied the key? Its secret is gone once you close this.</p>`}
      <div class="does"><button class="main" onClick=${close}>I have copied it</button></div>
    <//>`;
}

export function newKey(note) {
  const accept = async values => {
    const { secret, token, ...key } = await createKey(changesOf(values));
    note(key.id, key);
    // It also appears if the user has closed the form meanwhile.
    ask(SecretDialog, { name: key.name, id: key.id, secret, token });
  };
  ask(FormDialog, { title: 'New access key', action: 'Create key', fields: html`<${KeyFields}/>`, accept });
}

export function changeKey(key, note) {
  const accept = async values => {
    try {
      note(key.id, await patchKey(key, changesOf(values, key)));
    } catch (problem) {
      if (problem.kind !== 'precondition-failed') throw problem;
      note(key.id, await loadKey(key));
      throw new Error('Somebody else changed this key, so nothing was saved. Cancel, and open it again.', { cause: problem });
    }
    if (isOwn(key)) reloadSession();
  };
  const fields = html`
    ${isOwn(key) && html`<p>You are signed in with this key.</p>`}<${KeyFields} ...${key}/>`;
  ask(FormDialog, { title: `Change ${visible(key.name)}`, action: 'Save', fields, accept });
}

export async function removeKey(key, note) {
  const name = visible(key.name);
  const text = `Each node that reaches the others refuses ${key.id} and its links within 5 seconds. This cannot be undone.`
    + (isOwn(key) ? ' You are signed in with this key.' : '');
  dismissOutcomes();
  if (!await ask(Question, { title: `Remove ${name}?`, text, action: 'Remove' })) return;
  try {
    await deleteKey(key);
    note(key.id, null);
    announce(`${name} is removed`);
    document.querySelector('.keys .main')?.focus(); // The button that had the focus is gone.
    if (isOwn(key)) reloadSession();
  } catch (problem) {
    report(problem, `Removing ${name} has failed.`);
  }
}
