import { useEffect, useRef, useState } from 'preact/hooks';
import { cluster } from '../cluster/state.js';
import { deletions } from '../files/deletions.js';
import { connection, tryNow } from '../net/connection.js';
import { asSentence } from '../net/problem.js';
import { session } from '../net/session.js';
import { clock, duration, number, plural } from '../ui/format.js';
import { html } from '../ui/html.js';
import { notices } from '../ui/notices.js';
import { useStore } from '../ui/store.js';
import { IconButton } from '../ui/widgets.js';

/** Screen readers do not read each second out. */
function Countdown({ until }) {
  const [, tick] = useState();
  useEffect(() => {
    const timer = setInterval(() => tick(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  return html`<span class="num" aria-live="off">Trying again in ${duration((until - Date.now()) / 1000)}.</span>`;
}

/** Says why a call waits, and for how long. */
export const Delay = ({ problem, retryAt }) => (problem.kind === 'indeterminate'
  ? `${problem.message} Asking again…`
  : html`${problem.message} <${Countdown} until=${retryAt}/>`);

const Banner = ({ tone = '', title, onClose, action, children }) => html`
  <div class="banner ${tone}">
    <p><b>${title}</b> ${children}</p>
    ${action}
    ${onClose && html`<${IconButton} icon="close" label="Close this message" onClick=${onClose}/>`}
  </div>`;

function ConnectionBanner() {
  const { label, leftLabel, lostAt, retryAt, isReplaced } = useStore(connection);
  const leftState = useStore(cluster, state => state.members.find(member => member.label === leftLabel)?.state);
  const wasAway = useRef(false);
  useEffect(() => {
    // Right after the move, the other nodes still take it for alive.
    if (wasAway.current && leftState === 'alive') connection.update({ leftLabel: null });
    wasAway.current = Boolean(leftState) && leftState !== 'alive';
  }, [leftState]);
  if (lostAt) {
    return html`
      <${Banner} tone="bad" title="No node answers." action=${html`<button onClick=${tryNow}>Try now</button>`}>
        What you see is from ${clock(lostAt)}. Uploads wait. <${Countdown} until=${retryAt}/>
        ${isReplaced && ' Another cluster has this address now. Reload to use that one.'}
      <//>`;
  }
  return leftLabel && html`
    <${Banner} title="${leftLabel} does not answer." onClose=${() => connection.update({ leftLabel: null })}>
      The console continues through ${label}; your uploads resume where they were.
    <//>`;
}

function KeyBanner() {
  const problem = useStore(cluster, state => state.health?.keyProblem);
  return problem && html`<${Banner} tone="bad" title="Check the encryption keys.">${asSentence(problem)}<//>`;
}

function MissingBanner() {
  const count = useStore(cluster, state => state.repair?.missingFiles);
  return count > 0 && html`
    <${Banner} tone="bad" title="Data is missing.">
      No node has a complete copy of ${plural(count, 'file')}. Run <code>kepler repair missing</code> for the list.
    <//>`;
}

function DeletionBanner() {
  const { total, ended } = useStore(deletions);
  return total > 0 && html`
    <${Banner} tone="plain" title="Deleting ${plural(total, 'file')}.">
      <span class="num" aria-live="off">${number(total - ended)} left.</span> Keep this page open.
    <//>`;
}

export function Banners() {
  const { error, delay, progress, announcement } = useStore(notices);
  const { lostAt } = useStore(connection);
  const { needsKey } = useStore(session);
  const dismiss = notice => () => notices.update({ [notice]: null });
  const waiting = delay && !lostAt && html`<${Banner}><${Delay} ...${delay}/><//>`;
  // The other banners may name files, and anybody can see the sign-in.
  if (needsKey) return html`<div role="status" aria-atomic="false"><${ConnectionBanner}/>${waiting}</div>`;
  return html`
    <div role="status" aria-atomic="false">
      <${ConnectionBanner}/>
      <${MissingBanner}/>
      <${KeyBanner}/>
      ${waiting}
      <${DeletionBanner}/>
      ${progress && html`<${Banner} tone="plain" onClose=${dismiss('progress')}>${progress}<//>`}
      ${error && html`<${Banner} tone="bad" title=${error.title} onClose=${dismiss('error')}>${error.text}<//>`}
      <p class="unseen">${announcement}</p>
    </div>`;
}
