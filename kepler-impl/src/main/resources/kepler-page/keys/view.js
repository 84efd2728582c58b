// The Keys view: the access keys of the cluster, for operators.
import { useState } from 'preact/hooks';
import { Name, visible } from '../files/names.js';
import { clusterMillis } from '../net/api.js';
import { may } from '../net/rights.js';
import { session } from '../net/session.js';
import { atLeast, byName, dateAndTime } from '../ui/format.js';
import { usePages } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Icon, IconButton, MoreButton, SearchField } from '../ui/widgets.js';
import { changeKey, newKey, removeKey } from './actions.js';
import { listKeys } from './calls.js';
import { RIGHTS } from './form.js';

export function KeysView() {
  const content = () => {
    if (!session.state.token) {
      return html`
        <p>This cluster has no secret, so the console works without a key. Access keys need the operator's key, which lies
          on the node's machine in <span class="code">DATA_DIR/admin.key</span>.</p>
        <button class="main" onClick=${() => session.update({ needsKey: true })}>Sign in</button>`;
    }
    return may('operate') ? html`<${KeyList}/>` : html`<p>Your key lacks the permission to operate the cluster.</p>`;
  };
  return html`<main class="keys" id="main" tabindex="-1"><h1>Access keys</h1>${content()}</main>`;
}

function KeyList() {
  const [search, setSearch] = useState('');
  const wanted = search.trim().toLowerCase();
  const isSearch = wanted !== '';
  // What this page has changed, by id. Reading all pages again would lose the position in the list.
  const [changed, setChanged] = useState(new Map());
  const { pages, error, loadMore } = usePages((after, signal) => listKeys(isSearch, after, signal), [isSearch]);
  const note = (id, key) => setChanged(before => new Map(before).set(id, key));
  const listed = pages.flatMap(page => page.accessKeys).map(key => [key.id, key]);
  const keys = [...new Map([...listed, ...changed]).values()]
    .filter(key => key && `${key.name} ${key.id}`.toLowerCase().includes(wanted));
  if (pages.length === 1 && !loadMore) keys.sort((one, other) => byName(one.name, other.name));
  return html`
    <div class="tools">
      <${SearchField} placeholder="Name or id" label="Find keys by name or id" value=${search} onSearch=${setSearch}/>
      <span class="count" role="status">${pages.length > 0 && atLeast(keys.length, 'key', loadMore)}</span>
      <span class="gap"></span>
      <button class="main" onClick=${() => newKey(note)}><${Icon} name="plus"/>New key</button>
    </div>
    <table aria-label="Access keys" tabindex="-1" hidden=${keys.length === 0}>
      <thead><tr>
        <th scope="col">Name and id</th><th scope="col">Permissions</th><th scope="col">End</th>
        <th scope="col"><span class="unseen">Actions</span></th>
      </tr></thead>
      <tbody>${keys.map(key => html`<${Row} key=${key.id} accessKey=${key} note=${note}/>`)}</tbody>
    </table>
    ${pages.length > 0 && keys.length === 0 && !isSearch && html`<p>There is no access key yet.</p>`}
    ${error && html`<p class="wrong" role="alert">${error.message}</p>`}
    <${MoreButton} onClick=${loadMore}>More keys<//>`;
}

const inWords = patterns => (patterns.includes('*') ? 'all buckets' : patterns.join(', '));

function Rights({ rights, offline }) {
  const lines = RIGHTS.filter(([right]) => rights[right].length > 0).map(([right]) => html`
    <span><span class="faint">${right}: </span>${inWords(rights[right])}</span>`);
  if (rights.operate) lines.push(html`<b>operate</b>`);
  if (offline) lines.push(html`<span>offline</span>`);
  return html`<div class="rights">${lines.length > 0 ? lines : html`<span class="faint">none</span>`}</div>`;
}

function Validity({ disabled, expiresAt }) {
  if (disabled) return html`<span class="warn-text">disabled</span>`;
  if (!expiresAt) return 'never expires';
  return Date.parse(expiresAt) > clusterMillis()
    ? `expires ${dateAndTime(expiresAt)}`
    : html`<span class="warn-text">expired ${dateAndTime(expiresAt)}</span>`;
}

function Row({ accessKey: key, note }) {
  const name = visible(key.name);
  return html`
    <tr>
      <th scope="row">
        <${Name} of=${key.name}/>${key.id === session.state.id && html`<small> (yours)</small>`}
        <div class="code faint">${key.id}</div>
      </th>
      <td><${Rights} rights=${key.rights} offline=${key.offline}/></td>
      <td class="num"><${Validity} ...${key}/></td>
      <td class="key-does">
        <button class="quiet" aria-label="Change ${name}" onClick=${() => changeKey(key, note)}>Change…</button>
        <${IconButton} icon="trash" label="Remove ${name}" onClick=${() => removeKey(key, note)}/>
      </td>
    </tr>`;
}
