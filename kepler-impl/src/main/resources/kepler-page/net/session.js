// Who is calling. When that changes, the page ends all calls of the last user, and forgets what they have returned.
import { IN_TAB, recall, remember } from '../ui/storage.js';
import { Store } from '../ui/store.js';
import { sleep } from './waiting.js';

export const NOBODY = '';

const cluster = document.querySelector('meta[name=kepler-cluster]').content;
const kept = () => recall('session', IN_TAB);

export const session = new Store({
  cluster, // the mark of the only cluster that may get the key. After a reload, another one may have this address
  auth: null, // "open" or "keys", once a node has told
  token: null,
  id: null,
  rights: null,
  user: NOBODY, // the id of the key whose data the page holds. Without a secret, all callers see the same
  needsKey: false, // whether the page shows the sign-in
  refusal: null, // the sentence that says what has led to the sign-in
  ...(kept()?.cluster === cluster && kept()),
});

session.subscribe(() => {
  const { state } = session;
  remember('session', { cluster: state.cluster, token: state.token, user: state.user }, IN_TAB);
});

// Back can wake an earlier page of this tab, whose user has signed out in a later one.
addEventListener('pageshow', ({ persisted }) => persisted && kept()?.token !== session.state.token && signOut());

const listeners = [];
let calls = new AbortController();

/** Aborts when the present user leaves. */
export const userSignal = () => calls.signal;

/** Calls `listener(lastUser)` when `session` has another user. */
export const onUserChange = listener => listeners.push(listener);

/** A store that returns to its first state for each user. */
export function userStore(state) {
  const store = new Store(state);
  onUserChange(() => store.update(state));
  return store;
}

export async function changeUser(user) {
  const lastUser = session.state.user;
  if (user === lastUser) return;
  calls.abort();
  session.update({ user });
  await sleep(0); // The aborted actions may still note something.
  calls = new AbortController();
  listeners.forEach(listener => listener(lastUser));
}

/** Needs no node. */
export function signOut() {
  session.update({ token: null, id: null, rights: null, refusal: null, needsKey: session.state.auth !== 'open' });
  changeUser(NOBODY);
}
