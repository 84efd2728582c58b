// Starts the page. docs/internals/testing.md#the-browser-page has a map of the modules.
import { render } from 'preact';
import { applyEvent } from './cluster/state.js';
import { ClusterView } from './cluster/view.js';
import { FilesView } from './files/view.js';
import { loadSession } from './net/api.js';
import { followEvents } from './net/events.js';
import { session } from './net/session.js';
import { Banners } from './shell/banners.js';
import { Header } from './shell/header.js';
import { route } from './shell/route.js';
import { SignIn } from './shell/sign-in.js';
import { html } from './ui/html.js';
import { report } from './ui/notices.js';
import { useStore } from './ui/store.js';

function Page() {
  const { auth, needsKey } = useStore(session);
  const { view } = useStore(route);
  if (needsKey) return html`<${Banners}/><${SignIn}/>`;
  return html`
    <${Header}/>
    <${Banners}/>
    ${auth && html`<${view === 'cluster' ? ClusterView : FilesView}/>`}`;
}

render(html`<${Page}/>`, document.getElementById('page'));
followEvents(applyEvent);
loadSession().catch(report);

// A browser loads a font at its first use. By then the node that has served the page may be dead.
Promise.allSettled([...document.fonts].map(font => font.load()));
