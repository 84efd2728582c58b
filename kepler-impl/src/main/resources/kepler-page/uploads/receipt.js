// Tells on how many disks an uploaded file is. A node answers after two copies, so the page asks for the third.
import { useState } from 'preact/hooks';
import { cluster, copiesOf } from '../cluster/state.js';
import { liveCopies, loadCopies } from '../files/calls.js';
import { backoffMillis, limiter, sleep } from '../net/waiting.js';
import { plural } from '../ui/format.js';
import { useLoaded } from '../ui/hooks.js';
import { html } from '../ui/html.js';

/** About half an hour. */
const MAX_ROUNDS = 60;

const inTurn = limiter(1);

/** The counts so far. They outlive the lines, which are drawn anew in each folder. */
const confirmed = new WeakMap();

async function countCopies(file, signal) {
  const { name, chunks, isComplete } = await inTurn(() => loadCopies(file, signal));
  if (!isComplete) throw new Error('the file has too many chunks to count their replicas');
  return Math.min(...[name, ...chunks].map(part => liveCopies(part).length));
}

export function Receipt({ file }) {
  // A repeated join has no receipt if the node of the first one died.
  const { owners, fsyncedCopies = 0 } = file.receipt ?? {};
  const ownerCount = owners?.length ?? (copiesOf(cluster.state) || 3);
  const wanted = Math.max(fsyncedCopies, Math.min(ownerCount, cluster.state.replicationFactor ?? 3));
  const known = () => confirmed.get(file) ?? fsyncedCopies;
  const [copies, setCopies] = useState(known);
  // If the page cannot ask, for example without the right to read, the receipt stays as it is.
  useLoaded(async signal => {
    for (let round = 0; known() < wanted && round < MAX_ROUNDS; round++) {
      await sleep(backoffMillis(round), signal);
      confirmed.set(file, Math.max(known(), await countCopies(file, signal)));
      setCopies(known());
    }
  }, []);
  const rest = wanted === 3 && copies === 2 ? ', the third replica follows' : ', more replicas follow';
  return html`
    <span class="dots" role="img" aria-label="${copies} of ${wanted} replicas">
      ${Array.from({ length: wanted }, (_, index) => html`<i class=${index < copies ? 'on' : ''}></i>`)}
    </span>
    <span class="up-says num">
      ${copies === 0 ? 'Stored' : `Safe on ${plural(copies, 'disk')}${copies < wanted ? rest : ''}`}
    </span>`;
}
