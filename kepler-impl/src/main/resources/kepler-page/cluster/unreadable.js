// Names the files of which no node has a good copy.
import { folderOf, Name } from '../files/names.js';
import { request } from '../net/api.js';
import { inPlainWords } from '../net/problem.js';
import { folderHref } from '../shell/route.js';
import { usePages } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { MoreButton } from '../ui/widgets.js';

const PAGE_SIZE = 20;

const loadPage = (after, signal) =>
  request('GET', '/v1/repair/missing/files', { query: { after, limit: PAGE_SIZE }, signal });

const Row = ({ bucket, key, problem }) => html`
  <li key="${bucket}/${key}">
    <a href=${folderHref(bucket, folderOf(key))}><${Name} of="${bucket}/${key}"/></a>
    <p>${inPlainWords(problem)}</p>
  </li>`;

/** Loads the names again whenever their `count` changes. */
export function UnreadableFiles({ count }) {
  const { pages, error, loadMore } = usePages(loadPage, [count]);
  const isPartial = pages.some(page => page.unchecked?.length > 0);
  return html`
    <section class="unreadable" aria-labelledby="unreadable-title">
      <header><h2 id="unreadable-title">Files that cannot be read</h2></header>
      <ul tabindex="-1">${pages.flatMap(page => page.files).map(Row)}</ul>
      ${isPartial && html`<p class="warn-text">Some nodes had not finished their search, so there may be more.</p>`}
      ${error && html`<p class="warn-text">The console cannot list them. ${error.message}</p>`}
      <${MoreButton} onClick=${loadMore}>More files<//>
    </section>`;
}
