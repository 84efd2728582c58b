// Calls the HTTP API on the connected node, with the key of the session.
import { notices } from '../ui/notices.js';
import { CHECK_MILLIS, checkConnection, connection, noteAnswer, noteCluster, passHeader, requireNode } from './connection.js';
import { Problem } from './problem.js';
import { changeUser, NOBODY, session, userSignal } from './session.js';
import { backoffMillis, sleep, whenAborted } from './waiting.js';

const REFUSALS = {
  disabled: 'This key is disabled. An operator can enable it again.',
  expired: 'This key has expired. An operator can extend it.',
};

let clusterClockOffset = 0;

/** The time of the cluster. The clock of the browser may be wrong, or jump. */
export const clusterMillis = () => performance.now() + clusterClockOffset;

/** The address of a path on the connected node. Parameters without a value are left out. */
export function urlOf(path, query = {}) {
  const url = new URL(path, connection.state.origin);
  Object.entries(query).forEach(([name, value]) => value != null && url.searchParams.set(name, value));
  return url.href;
}

function headersOf({ headers, json, token = session.state.token }) {
  return {
    'X-Requested-With': 'kepler-page', // keeps the browser's own password dialog closed
    ...passHeader(),
    ...(token && { Authorization: `Bearer ${token}` }),
    ...(json && { 'Content-Type': 'application/json' }),
    ...headers,
  };
}

async function exchange(method, path, options, signal) {
  const { query, json, body = JSON.stringify(json), keepalive, send = fetch, read = readJson } = options;
  const headers = headersOf(options);
  const response = await send(urlOf(path, query), { method, headers, body, keepalive, signal, cache: 'no-store' });
  if (response.headers.has('X-Kepler-Time')) {
    noteAnswer();
    clusterClockOffset = response.headers.get('X-Kepler-Time') - performance.now();
  }
  if (!response.ok) throw await Problem.of(response);
  return read(response);
}

const withUser = signal => AbortSignal.any([userSignal(), signal].filter(Boolean));

const readJson = response => (response.status === 204 ? null : response.json());

/**
 * Sends a request once. Returns the JSON of the answer, or throws a Problem.
 *
 * Options: `query`, `headers`, `json` or `body`, `signal`, `keepalive`, `token`. `send` replaces fetch, and `read`
 * reads an answer that is no JSON. `isEndless` says that a long answer is no sign of trouble.
 */
export async function request(method, path, options = {}) {
  const stopped = withUser(options.signal);
  await requireNode(stopped);
  const { origin } = connection.state;
  const { token } = session.state;
  const moved = new AbortController();
  const unsubscribe = connection.subscribe(() => connection.state.origin !== origin && moved.abort());
  const watchdog = options.isEndless ? undefined : setInterval(checkConnection, CHECK_MILLIS);
  try {
    return await exchange(method, path, options, AbortSignal.any([moved.signal, stopped]));
  } catch (error) {
    stopped.throwIfAborted();
    // The refusal of an earlier key may arrive after the next sign-in.
    if (error.kind === 'unauthorized' && token === session.state.token) {
      session.update({ needsKey: true, refusal: error.message, token: null, rights: null });
    }
    // Every failure of the network is a TypeError.
    throw error instanceof TypeError || moved.signal.aborted ? new Problem('unreachable') : error;
  } finally {
    unsubscribe();
    clearInterval(watchdog);
  }
}

/**
 * Repeats an attempt until it succeeds or fails for good: on another node, after a pause, or after a sign-in.
 * `onDelay` gets the problem and the time of the next attempt, and null at the end. By default a banner shows them.
 */
export async function retry(attempt, { signal, onDelay = delay => notices.update({ delay }) } = {}) {
  const stopped = withUser(signal);
  let failures = 0;
  try {
    for (;;) {
      stopped.throwIfAborted();
      try {
        return await attempt();
      } catch (problem) {
        await recover(problem, failures++, stopped, onDelay);
      }
    }
  } finally {
    if (failures > 0) onDelay(null);
  }
}

async function recover(problem, failures, signal, onDelay) {
  if (problem.kind === 'unauthorized') {
    await Promise.race([session.until(state => !state.needsKey), whenAborted(signal)]);
    signal.throwIfAborted();
    if (session.state.token) return;
  }
  if (!problem.isTemporary) throw problem;
  if (problem.kind === 'unreachable') await Promise.race([checkConnection(), whenAborted(signal)]);
  const millis = Math.max(problem.retryAfterMillis, backoffMillis(failures));
  // A change of node has a banner of its own.
  if (problem.kind !== 'unreachable' || failures > 0) onDelay({ problem, retryAt: Date.now() + millis });
  await sleep(millis, signal);
}

/** A request with retries. Repeating it must be harmless. */
export const call = (method, path, options) => retry(() => request(method, path, options), options);

/** Repeats the request only after a sign-in. A change that the cluster cannot make now must not happen hours later. */
export const callOnce = (method, path, options) => retry(() => request(method, path, options).catch(problem => {
  if (!problem.isTemporary) throw problem;
  throw new Error(problem.kind === 'unavailable'
    ? problem.message
    : 'No answer has come. The change may have happened all the same.');
}));

async function askSession(send, token) {
  const answer = await send('GET', '/v1/session', { token });
  noteCluster(answer);
  return answer;
}

/** After a reload, the tab goes on with its key. */
export async function loadSession() {
  const { token } = session.state;
  const { auth, id = null, rights = null, refused } = await askSession(call, token);
  const isNeeded = auth === 'keys' && !rights;
  const refusal = token && isNeeded ? REFUSALS[refused] ?? new Problem('unauthorized').message : null;
  session.update({ auth, id, rights, token: rights && token, needsKey: isNeeded, refusal });
}

/** Throws if the cluster refuses this key. */
export async function signIn(token) {
  const { auth, id, rights, refused } = /^[ -~]+$/.test(token) ? await askSession(call, token) : {};
  if (!rights) throw new Error(REFUSALS[refused] ?? 'This key and secret do not belong together.');
  await changeUser(auth === 'keys' ? id : NOBODY);
  session.update({ auth, token, id, rights, needsKey: false, refusal: null });
}

/** The members or the rights of the key may have changed. If this fails, the page goes on with what it knows. */
export async function reloadSession() {
  const { token } = session.state;
  const { rights } = await askSession(request, token).catch(() => ({}));
  const isNew = rights && JSON.stringify(rights) !== JSON.stringify(session.state.rights);
  if (isNew && token === session.state.token) session.update({ rights });
}
