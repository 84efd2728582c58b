// Starts the page, and chooses the view. The console consists of plain ES modules with Preact and htm:
// ui/        colours and shared styles, Store (state outside components), formats, icons, dialog, long tables, unfinished work
// net/       api (one request, retries) → connection (which node), session (which user), rights, problem (error → sentence); events (the stream)
// shell/     route (the address), header, banners, sign-in
// files/     view → buckets, folder → table, details → preview, versions, copies; bucket-dialog → settings, usage
//            actions, restore → same-name, deletions → calls and history (HTTP), listing (the loaded entries), zip
// uploads/   picking → queue → upload (its states) → transfer (its bytes); tray and receipt draw them
// cluster/   state (built from the events) → view → headline, work, followers, nodes, ring, charts
// keys/      view → actions → form, calls
// A node serves scripts and styles without indentation, and without comments that have their lines to themselves.
import { render } from 'preact';
import { applyEvent } from './cluster/state.js';
import { ClusterView } from './cluster/view.js';
import { FilesView } from './files/view.js';
import { KeysView } from './keys/view.js';
import { loadSession, reloadSession } from './net/api.js';
import { followEvents } from './net/events.js';
import { session } from './net/session.js';
import { Banners } from './shell/banners.js';
import { Header } from './shell/header.js';
import { route } from './shell/route.js';
import { SignIn } from './shell/sign-in.js';
import { OpenDialog } from './ui/dialogs.js';
import { html } from './ui/html.js';
import { report } from './ui/notices.js';
import { useStore } from './ui/store.js';

const VIEWS = { files: FilesView, buckets: FilesView, cluster: ClusterView, keys: KeysView };

function Page() {
  const { auth, needsKey, rights } = useStore(session);
  const { view } = useStore(route);
  if (needsKey) return html`<${Banners}/><${SignIn}/>`;
  return html`
    <${Header}/>
    <${Banners}/>
    ${auth && html`<${VIEWS[view]} key=${rights}/>`}
    <${OpenDialog}/>`;
}

render(html`<${Page}/>`, document.getElementById('page'));
followEvents(applyEvent);
loadSession().catch(report);
addEventListener('focus', reloadSession);

// A browser loads a font at its first use. By then the node that has served the page may be dead.
Promise.allSettled([...document.fonts].map(font => font.load()));
