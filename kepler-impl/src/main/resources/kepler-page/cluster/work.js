// Shows how far the copying is, and lets an operator limit or pause it.
import { useState } from 'preact/hooks';
import { call, request } from '../net/api.js';
import { may } from '../net/rights.js';
import { bytes, duration, plural, rate, sum } from '../ui/format.js';
import { useRepeated } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { report } from '../ui/notices.js';
import { Icon, ProgressBar } from '../ui/widgets.js';
import { copiesLeft, onlyMoves } from './headline.js';
import { copiesOf, isAway } from './state.js';

const LIMITS = [10e6, 50e6, 100e6, 200e6];
const DRAIN_ASK_MILLIS = 2000;

/** The repair event while there is work, else null. Copies that only wait for an absent node are no work. */
export function workOf({ repair, members }) {
  if (!repair?.leftBytes) return null;
  const waitsForNode = repair.silent.length > 0 || members.some(isAway);
  return waitsForNode && !repair.of && !repair.paused && !repair.bytesPerSecond ? null : repair;
}

export const timeLeft = work => (work.bytesPerSecond ? `about ${duration(Math.max(1, work.remainingSeconds))}` : '');

async function command(path, query) {
  try {
    const { silent } = await call('POST', `/v1/repair/${path}`, { query });
    if (silent.length > 0) throw new Error(`This did not reach ${plural(silent.length, 'node')}. Repeat it later.`);
  } catch (problem) {
    report(problem);
  }
}

export function Work({ state, work }) {
  const { totalBytes, leftBytes, paused } = work;
  const cost = work.kind === 'repair'
    ? `These files have ${copiesLeft(work, copiesOf(state))} until you resume.`
    : `${onlyMoves(work) ? 'Nothing is missing' : 'No replica is made'} while this waits.`;
  return html`
    <section class="work" aria-label="Copying">
      <div class="work-what num">
        <b>${bytes(totalBytes - leftBytes)} of ${bytes(totalBytes)} copied</b>
        <span>${paused ? 'Paused' : timeLeft(work) && `${timeLeft(work)} left`}</span>
      </div>
      <${ProgressBar} share=${1 - leftBytes / totalBytes} label="Copied" kind=${paused ? 'held' : ''}/>
      <div class="work-does">
        <span class="num">${paused ? cost : `${rate(work.bytesPerSecond)} between all nodes`}</span>
        ${may('operate') && html`
          <${Limit} current=${work.capBytesPerSecond}/>
          <button class="quiet" title=${cost} onClick=${() => command(paused ? 'queue/resume' : 'queue/pause')}>
            <${Icon} name=${paused ? 'play' : 'pause'}/>${paused ? 'Resume' : 'Pause'}
          </button>`}
      </div>
    </section>`;
}

/** Before a drained node leaves, the other nodes read their replicas of all that it holds. */
export function DrainCheck() {
  const [{ left, most }, setCounts] = useState({ left: 0, most: 0 });
  useRepeated(async signal => {
    const { members = [] } = await request('GET', '/v1/cluster/view', { signal }).catch(() => ({}));
    const now = sum(members, member => Math.max(0, member.leftToHandOver));
    setCounts(before => ({ left: now, most: Math.max(before.most, now) }));
  }, DRAIN_ASK_MILLIS);
  return left > 0 && html`
    <section class="work drain" aria-label="Checking">
      <div class="work-what num"><b>${plural(left, 'chunk or file', 'chunks and files')} left to check</b></div>
      <${ProgressBar} share=${1 - left / most} label="Checked"/>
    </section>`;
}

function Limit({ current }) {
  const choices = [...new Set([...LIMITS, current])].sort((one, other) => one - other);
  const change = event => command('throttle', { bytesPerSecond: event.target.value });
  return html`
    <label class="limit">Limit per node <select value=${String(current)} onChange=${change}>
      ${choices.map(limit => html`<option key=${limit} value=${String(limit)}>${rate(limit)}</option>`)}
    </select></label>`;
}
