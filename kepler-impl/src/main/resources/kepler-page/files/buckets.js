import { call } from '../net/api.js';
import { may } from '../net/rights.js';
import { session, userStore } from '../net/session.js';
import { folderHref, openFolder } from '../shell/route.js';
import { ask, Field, FormDialog, useForm } from '../ui/dialogs.js';
import { html } from '../ui/html.js';
import { report } from '../ui/notices.js';
import { Orbit } from '../ui/orbit.js';
import { Icon, MoreButton } from '../ui/widgets.js';
import { BucketSize, loadUsages } from './usage.js';

const NAME = /^(?!.*\.\.)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const NAME_RULE = '3 to 63 small letters, digits, dots and hyphens.';

const PAGE_SIZE = 1000;

/** `hasMorePages` says that the user has asked for more than the first page. */
export const buckets = userStore({ names: null, next: undefined, hasMorePages: false });

export const isBucketName = name => NAME.test(name);

/** A node lists the buckets that the key may read. Those that it may only write are named in its rights. */
async function loadPage(known, after) {
  const page = await call('GET', '/v1/buckets', { query: { limit: PAGE_SIZE, after } });
  loadUsages({ limit: PAGE_SIZE, after });
  const readable = page.buckets.map(bucket => bucket.name);
  const writable = session.state.rights?.write.filter(isBucketName) ?? [];
  buckets.update({ names: [...new Set([...known, ...readable, ...writable])].sort(), next: page.next });
}

/** Reads the first page again. A list of several pages would lose its position, so it only gains the open bucket. */
export async function loadBuckets(open) {
  const { hasMorePages } = buckets.state;
  if (!hasMorePages) await loadPage([]);
  const { names, next } = buckets.state;
  if ((next || hasMorePages) && isBucketName(open) && !names.includes(open)) {
    buckets.update({ names: [...names, open].sort() });
  }
}

function loadMore() {
  buckets.update({ hasMorePages: true });
  loadPage(buckets.state.names, buckets.state.next).catch(report);
}

async function createBucket({ name }) {
  if (!isBucketName(name)) throw new Error(`Use ${NAME_RULE} Begin and end with a letter or digit.`);
  await call('PUT', `/v1/buckets/${name}`);
  await loadBuckets(name);
  openFolder(name);
}

function newBucket() {
  const fields = html`<${Field} label="Name of the bucket" name="name" required/><small>${NAME_RULE}</small>`;
  ask(FormDialog, { title: 'New bucket', action: 'Create bucket', fields, accept: createBucket });
}

export const BucketList = ({ names, hasMore, current }) => html`
  <nav class="buckets" aria-label="Buckets">
    <h2>Buckets</h2>
    <ul tabindex="-1">
      ${names.map(name => html`
        <li key=${name}>
          <a href=${folderHref(name)} aria-current=${name === current || null}>
            <${Icon} name="bucket"/><span>${name}</span>
          </a>
          <${BucketSize} bucket=${name}/>
        </li>`)}
    </ul>
    <${MoreButton} onClick=${hasMore && loadMore}>More buckets<//>
    ${may('buckets') && html`<button class="quiet" onClick=${newBucket}><${Icon} name="plus"/>New bucket</button>`}
  </nav>`;

export function FirstBucket() {
  const { submit, error } = useForm(createBucket);
  if (!may('buckets')) {
    return html`
      <div class="empty">
        <${Orbit}/><h1>There is no bucket for your key</h1>
        <p>Whoever runs this cluster can give it permission for one: <span class="code">kepler access change</span></p>
      </div>`;
  }
  return html`
    <div class="empty">
      <${Orbit}/><h1>Nothing is stored here yet</h1>
      <p>Files lie in buckets. Make the first one, then drop files into it.</p>
      <form onSubmit=${submit}>
        <label for="first">Name of the bucket</label>
        <div class="join">
          <input id="first" name="name" placeholder="photos" autocomplete="off" autocapitalize="off"/>
          <button class="main">Create bucket</button>
        </div>
        ${error ?? html`<small>${NAME_RULE}</small>`}
      </form>
    </div>`;
}
