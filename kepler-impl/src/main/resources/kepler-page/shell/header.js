import { useState } from 'preact/hooks';
import { isBackupInTrouble, useFollowers } from '../cluster/followers.js';
import { cluster, isAway, needsAttention } from '../cluster/state.js';
import { connection } from '../net/connection.js';
import { may } from '../net/rights.js';
import { session, signOut } from '../net/session.js';
import { ask, Question } from '../ui/dialogs.js';
import { plural } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Mark } from '../ui/orbit.js';
import { recall, remember } from '../ui/storage.js';
import { useStore } from '../ui/store.js';
import { hasUnfinishedWork } from '../ui/unfinished.js';
import { Icon, IconButton } from '../ui/widgets.js';
import { folderHref, route } from './route.js';

const NEXT_THEME = { system: 'light', light: 'dark', dark: 'system' };
const root = document.documentElement;

root.dataset.theme = recall('theme') ?? 'system';

function ThemeButton() {
  const [theme, setTheme] = useState(root.dataset.theme);
  const next = NEXT_THEME[theme];
  const change = () => {
    root.dataset.theme = next;
    remember('theme', next);
    setTheme(next);
  };
  return html`<${IconButton} icon="sun" label="Colours: ${theme}. Change to ${next}" onClick=${change}/>`;
}

function AttentionCount({ isWatched }) {
  const nodes = useStore(cluster).members.filter(needsAttention);
  const backups = useFollowers(isWatched).filter(isBackupInTrouble);
  const count = nodes.length + backups.length;
  const tone = nodes.some(isAway) ? '' : 'warn';
  const who = [nodes.length > 0 && plural(nodes.length, 'node'), backups.length > 0 && plural(backups.length, 'backup')];
  const label = `${who.filter(Boolean).join(' and ')} ${count === 1 ? 'needs' : 'need'} attention`;
  return count > 0 && html`<span class="trouble ${tone}" role="img" aria-label=${label}>${count}</span>`;
}

async function leave() {
  const text = 'Some uploads, copies or deletions are not finished. If you sign out, they stop where they are.';
  if (!hasUnfinishedWork() || await ask(Question, { title: 'Sign out now?', text, action: 'Sign out' })) signOut();
}

function ConnectedNode() {
  const { label, lostAt } = useStore(connection);
  return html`
    <span class="via ${lostAt ? 'lost' : ''}">
      <${Icon} name="here"/><span class="via-word">connected to </span><b>${lostAt ? 'no node' : label}</b>
    </span>`;
}

function skipToContent(event) {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

export function Header() {
  const { view, bucket, prefix } = useStore(route);
  const { auth, token } = useStore(session);
  const ifAt = (...views) => (views.includes(view) ? 'page' : null);
  return html`
    <a class="skip" href="#main" onClick=${skipToContent}>Skip to content</a>
    <header class="top">
      <a class="brand" href="#/files/" aria-label="KeplerFS, files"><${Mark}/><span>KeplerFS</span></a>
      <nav aria-label="Pages">
        <a href=${folderHref(bucket, prefix)} aria-current=${ifAt('files', 'buckets')}>Files</a>
        <a href="#/cluster" aria-current=${ifAt('cluster')}>
          Cluster${auth && html`<${AttentionCount} isWatched=${view === 'cluster'}/>`}
        </a>
        ${may('operate') && html`<a href="#/keys" aria-current=${ifAt('keys')}>Keys</a>`}
      </nav>
      <span class="gap"></span>
      <${ConnectedNode}/>
      <${ThemeButton}/>
      ${token && html`<${IconButton} icon="leave" label="Sign out" onClick=${leave}/>`}
    </header>`;
}
