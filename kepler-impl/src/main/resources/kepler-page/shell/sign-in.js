import { useEffect, useState } from 'preact/hooks';
import { signIn } from '../net/api.js';
import { connection } from '../net/connection.js';
import { session } from '../net/session.js';
import { html } from '../ui/html.js';
import { Mark, Orbit } from '../ui/orbit.js';
import { useStore } from '../ui/store.js';

/** `kepler access new` and admin.key give id and secret in one piece. Either field takes that. */
function tokenOf(form) {
  const [id, secret] = [form.key.value.trim(), form.secret.value.trim()];
  return [secret, id].find(text => /^kfs_[^_]+_./.test(text)) ?? `kfs_${id}_${secret}`;
}

function Introduction() {
  const { label } = useStore(connection);
  const { refusal } = useStore(session);
  if (refusal) return html`<p>${refusal}</p>`;
  return html`<p>You are connected to <b>${label}</b>. Any node of this cluster will do.</p>`;
}

const FirstKey = () => html`
  <small>No key yet? Ask your operator, or run this on a node, with its CLUSTER_SECRET:</small>
  <pre class="code">kepler access new admin --operate --read '*' --write '*' --buckets '*'</pre>`;

export function SignIn() {
  const [error, setError] = useState(null);
  useEffect(() => document.getElementById('key').focus(), []);
  const submit = event => {
    event.preventDefault();
    signIn(tokenOf(event.target)).catch(problem => setError(problem.message));
  };
  const cancel = () => session.update({ needsKey: false });
  return html`
    <main class="sign-in" id="main">
      <div class="sign-art"><${Orbit} turning/></div>
      <form onSubmit=${submit}>
        <div class="brand"><${Mark} size=${34}/><span>KeplerFS</span></div>
        <h1>Sign in</h1>
        <${Introduction}/>
        <label for="key">Access key</label>
        <input id="key" name="key" autocomplete="username" autocapitalize="off" spellcheck=${false}/>
        <label for="secret">Secret key</label>
        <input id="secret" name="secret" type="password" autocomplete="current-password"
          placeholder="or the whole key: kfs_…" aria-invalid=${Boolean(error)} aria-describedby=${error && 'wrong'}/>
        ${error && html`<p id="wrong" class="wrong" role="alert">${error}</p>`}
        <button class="main">Sign in</button>
        ${session.state.auth === 'open'
          ? html`<button type="button" class="quiet" onClick=${cancel}>Go back without a key</button>`
          : html`<${FirstKey}/>`}
      </form>
    </main>`;
}
