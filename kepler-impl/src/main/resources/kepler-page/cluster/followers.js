// The mirrors and webhooks of the cluster, each with its lag and its trouble.
import { useState } from 'preact/hooks';
import { request } from '../net/api.js';
import { inPlainWords } from '../net/problem.js';
import { userStore } from '../net/session.js';
import { duration, plural } from '../ui/format.js';
import { useRepeated } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { useStore } from '../ui/store.js';
import { MoreButton } from '../ui/widgets.js';

const ASK_MILLIS = 5000;
const SLOW_ASK_MILLIS = 30_000;
const MAX_NAMES = 20;
const FIRST_ROWS = 8;

/** Without an answer in this time, the figures are too old to stand alone. */
const TIMEOUT_MILLIS = 15_000;

/** The last `followers`, and the last `problem` with asking for them. */
export const followed = userStore({ followers: [], problem: null, isKnown: false });

/** A lag grows while nothing happens, so no event tells of it. This asks again and again, and returns the followers. */
export function useFollowers(isWatched) {
  useRepeated(async signal => {
    const news = await askForFollowers(signal);
    if (!signal.aborted) followed.update(news);
  }, isWatched ? ASK_MILLIS : SLOW_ASK_MILLIS);
  return useStore(followed).followers;
}

export const isBackupInTrouble = ({ kind, warning }) => kind === 'mirror' && Boolean(warning);

function askForFollowers(stopped) {
  const signal = AbortSignal.any([stopped, AbortSignal.timeout(TIMEOUT_MILLIS)]);
  return request('GET', '/v1/mirrors', { signal }).then(
    ({ followers }) => ({ followers: followers.toSorted(worstFirst), problem: null, isKnown: true }),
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
      ${problem && html`<p>${inPlainWords(problem)}</p>`}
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

/** Names the buckets that the key may read and no mirror copies. */
export function UnsavedBuckets({ followers }) {
  const [{ buckets }, setList] = useState({ buckets: [] });
  useRepeated(signal => request('GET', '/v1/buckets', { signal }).then(setList, () => {}), SLOW_ASK_MILLIS);
  const saved = new Set(followers.filter(({ kind }) => kind === 'mirror').map(({ bucket }) => bucket));
  const names = buckets.map(({ name }) => name).filter(name => !saved.has(name));
  const more = names.length > MAX_NAMES ? ` and ${plural(names.length - MAX_NAMES, 'other bucket')}` : '';
  return names.length > 0 && html`<p class="upgrade unsaved">No backup: ${names.slice(0, MAX_NAMES).join(', ')}${more}.</p>`;
}
