// The mirrors and webhooks of the cluster, each with its lag and its trouble.
import { useEffect, useState } from 'preact/hooks';
import { request } from '../net/api.js';
import { sleep } from '../net/waiting.js';
import { duration, plural } from '../ui/format.js';
import { html } from '../ui/html.js';
import { MoreButton } from '../ui/widgets.js';

const ASK_MILLIS = 5000;
const FIRST_ROWS = 8;

/** Without an answer in this time, the figures are too old to stand alone. */
const TIMEOUT_MILLIS = 15_000;

/** A lag grows while nothing happens, so no event tells of it. Returns the last `followers`, and the last `problem`. */
export function useFollowers() {
  const [known, setKnown] = useState({ followers: [] });
  useEffect(() => {
    const stop = new AbortController();
    (async () => {
      while (!stop.signal.aborted) {
        const news = document.hidden ? {} : await askForFollowers(stop.signal);
        setKnown(before => ({ ...before, ...news }));
        await sleep(ASK_MILLIS, stop.signal);
      }
    })();
    return () => stop.abort();
  }, []);
  return known;
}

function askForFollowers(stopped) {
  const signal = AbortSignal.any([stopped, AbortSignal.timeout(TIMEOUT_MILLIS)]);
  return request('GET', '/v1/mirrors', { signal }).then(
    ({ followers }) => ({ followers: followers.toSorted(worstFirst), problem: null }),
    error => ({ problem: error.kind ? error.message : 'The node does not answer.' }));
}

const needsOperator = ({ state }) => state === 'stopped' || state === 'unattended';
const rank = follower => (needsOperator(follower) ? 2 : Number(Boolean(follower.warning)));
const worstFirst = (one, other) => rank(other) - rank(one);

function toneOf(follower) {
  if (needsOperator(follower)) return 'dead';
  if (follower.warning || follower.state === 'paused') return 'suspect';
  return follower.state === 'starting' ? 'joining' : 'well';
}

function Row({ follower }) {
  const { bucket, target, kind, state, lagSeconds, failedKeys, problem } = follower;
  const refused = failedKeys > 0 && html`
    <p>The target has refused ${plural(failedKeys, 'file')}. <span class="code">kepler mirror list --failed</span></p>`;
  return html`
    <li>
      <span><b>${bucket}</b> to ${target} <span class="faint">${kind}</span></span>
      <span class="state ${toneOf(follower)}">${state}</span>
      <span class="num lag">${lagSeconds >= 0 ? `${duration(lagSeconds)} behind` : 'first pass not done'}</span>
      ${problem && html`<p>${problem}</p>`}
      ${refused}
    </li>`;
}

export function Followers({ followers, problem }) {
  const [showsAll, setShowsAll] = useState(false);
  if (followers.length === 0) return problem && html`<p class="upgrade">The mirrors are not known. ${problem}</p>`;
  const shown = showsAll ? followers : followers.slice(0, FIRST_ROWS);
  return html`
    <section class="followers" aria-labelledby="followers-title">
      <header><h2 id="followers-title">Mirrors and webhooks</h2></header>
      ${problem && html`<p class="warn-text">These figures are old. ${problem}</p>`}
      <ul tabindex="-1">
        ${shown.map(one => html`<${Row} key="${one.bucket}/${one.target}" follower=${one}/>`)}
      </ul>
      <${MoreButton} onClick=${shown.length < followers.length && (() => setShowsAll(true))}>
        Show all ${followers.length}
      <//>
    </section>`;
}
