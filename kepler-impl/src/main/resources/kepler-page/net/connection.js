// Chooses the node that the page talks to, and moves to another one when it fails.
import { Store } from '../ui/store.js';
import { Problem } from './problem.js';
import { session } from './session.js';
import { backoffMillis, sleep, whenAborted } from './waiting.js';

const PROBE_TIMEOUT_MILLIS = 8000;

/** After such a silence, the node may be gone. A machine that loses power closes no connection. */
export const CHECK_MILLIS = 10_000;

export const connection = new Store({
  origin: location.origin,
  label: location.host, // the node's name, once it has told
  leftLabel: null, // the node that the page had to leave
  lostAt: null, // set while no node answers
  retryAt: null,
  isReplaced: false, // whether another cluster has answered at the address of the page
});

/** The origins of other members, and the pass with which they accept this page. Behind a proxy there are neither. */
let page = { fallbacks: [], pass: 'none' };

let heardAt = Date.now();
let search = null;
let pause = new AbortController();

export function noteAnswer() {
  heardAt = Date.now();
}

/** Takes the answer about a session. A merge changes the `cluster`, and a node of an older release tells nothing. */
export function noteCluster(told) {
  page = told.page ?? page;
  if (told.cluster && told.cluster !== session.state.cluster) session.update({ cluster: told.cluster });
}

export const passHeader = () => ({ 'X-Kepler-Page': page.pass });

export const tryNow = () => pause.abort();

/** Completes when some node answers. With `isStopping`, the present node gets no first chance. */
export function checkConnection({ isStopping = false } = {}) {
  search ??= findNode(isStopping);
  return search;
}

/** Comes before each request. Another machine may have taken the address of a silent node, and must not get the key. */
export async function requireNode(signal) {
  signal.throwIfAborted();
  if (Date.now() - heardAt > CHECK_MILLIS) checkConnection();
  if (search) await Promise.race([connection.until(({ lostAt }) => lostAt || !search), whenAborted(signal)]);
  signal.throwIfAborted();
  if (connection.state.lostAt) throw new Problem('unreachable');
}

async function findNode(isStopping) {
  const { origin, label } = connection.state;
  const others = [location.origin, ...page.fallbacks].filter(other => other !== origin);
  let found = (!isStopping && await firstToAnswer([origin])) || await firstToAnswer(others);
  for (let failures = 0; !found; failures++) {
    pause = new AbortController();
    connection.update({ lostAt: heardAt, retryAt: Date.now() + backoffMillis(failures) });
    await sleep(backoffMillis(failures), pause.signal);
    found = await firstToAnswer([origin, ...others]);
  }
  const move = found === origin ? {} : { origin: found, label: new URL(found).host, leftLabel: label };
  search = null;
  noteAnswer();
  connection.update({ ...move, lostAt: null, retryAt: null, isReplaced: false });
}

const firstToAnswer = origins => Promise.any(origins.map(probe)).catch(() => null);

/** Sends no key. A node of an older release names no cluster. */
async function probe(origin) {
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MILLIS);
  const response = await fetch(`${origin}/v1/session`, { headers: passHeader(), signal });
  const own = session.state.cluster;
  const { auth, cluster = own } = await response.json();
  if (auth && (cluster === own || !own)) return origin;
  if (auth && cluster && origin === location.origin) connection.update({ isReplaced: true });
  throw new Error(`${origin} is no member`);
}

addEventListener('online', tryNow);
