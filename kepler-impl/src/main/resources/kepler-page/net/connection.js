// Chooses the node that the page talks to, and moves to another one when it fails.
import { Store } from '../ui/store.js';
import { backoffMillis, sleep } from './waiting.js';

const PROBE_TIMEOUT_MILLIS = 8000;

export const connection = new Store({
  origin: location.origin,
  label: location.host, // the node's name, once it has told
  leftLabel: null, // the node that the page had to leave
  lostAt: null, // set while no node answers
  retryAt: null,
});

/** The origins of other members, and the pass with which they accept this page. Behind a proxy there are neither. */
let page = { fallbacks: [], pass: 'none' };

let heardAt = Date.now();
let search = null;
let pause = new AbortController();

export function noteAnswer() {
  heardAt = Date.now();
}

/** Takes the field `page` of a session. A node of an older release leaves it out. */
export function noteCluster(told) {
  page = told ?? page;
}

export const passHeader = () => ({ 'X-Kepler-Page': page.pass });

export const tryNow = () => pause.abort();

/** Completes when some node answers. With `isStopping`, the present node gets no first chance. */
export function checkConnection({ isStopping = false } = {}) {
  search ??= findNode(isStopping).finally(() => {
    search = null;
  });
  return search;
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
  connection.update({ ...move, lostAt: null, retryAt: null });
}

const firstToAnswer = origins => Promise.any(origins.map(probe)).catch(() => null);

async function probe(origin) {
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MILLIS);
  const response = await fetch(`${origin}/v1/session`, { headers: passHeader(), signal });
  if (!(await response.json()).auth) throw new Error(`${origin} refuses this page`);
  return origin;
}

addEventListener('online', tryNow);
