// The size and the quota of each bucket. A usage has a `count` once the cluster has counted, and may have a `quota`.
import { callOnce, request } from '../net/api.js';
import { onUserChange, userStore } from '../net/session.js';
import { sleep } from '../net/waiting.js';
import { bytes, percent } from '../ui/format.js';
import { html } from '../ui/html.js';
import { useStore } from '../ui/store.js';

const FIRST_MILLIS = 1000;
const AGAIN_MILLIS = 5000;
const MAX_ASKS = 12;

/** From this share of its quota on, a bucket gets the colour of a warning. */
const NEARLY_FULL = 0.9;

const usages = userStore({ byBucket: new Map() });
const askAgain = new Map(); // a timer for each page of buckets
const asksLeft = new Map(); // for each bucket that this page has changed

onUserChange(() => {
  askAgain.forEach(timer => clearTimeout(timer));
  asksLeft.clear();
});

function note(...found) {
  usages.update({ byBucket: new Map([...usages.state.byBucket, ...found.map(usage => [usage.bucket, usage])]) });
}

export const useUsage = bucket => useStore(usages, state => state.byBucket.get(bucket));

/** Takes the query of a page of buckets. A failure only leaves the sizes out, and the dialog of a bucket tells why. */
export async function loadUsages(query, asks = 1) {
  const page = await request('GET', '/v1/usage', { query }).catch(() => ({ buckets: [] }));
  note(...page.buckets);
  clearTimeout(askAgain.get(query.after));
  if (asks < MAX_ASKS && page.buckets.some(usage => !usage.count)) {
    askAgain.set(query.after, setTimeout(loadUsages, AGAIN_MILLIS, query, asks + 1));
  }
}

export const loadUsage = (bucket, signal) => request('GET', `/v1/buckets/${bucket}/usage`, { signal }).then(note);

/** Keeps the size of a bucket fresh after a change. A large bucket may not be counted at once, so it asks for a minute. */
export async function watchUsage(bucket) {
  const isWatched = asksLeft.has(bucket);
  asksLeft.set(bucket, MAX_ASKS);
  if (isWatched) return;
  for (await sleep(FIRST_MILLIS); asksLeft.get(bucket) > 0; await sleep(AGAIN_MILLIS)) {
    asksLeft.set(bucket, asksLeft.get(bucket) - 1);
    await loadUsage(bucket).catch(() => {});
  }
  asksLeft.delete(bucket);
}

export const countNow = bucket => callOnce('POST', `/v1/buckets/${bucket}/usage`).then(note);

/** Replaces the quota that the user has seen by the limits `bytes` and `files` of `json`, or by none. Returns the new one. */
export async function changeQuota(bucket, seen, json) {
  await loadUsage(bucket);
  if (JSON.stringify(usages.state.byBucket.get(bucket).quota) !== JSON.stringify(seen)) {
    throw new Error('Somebody else changed the quota, so nothing was saved. Cancel, and open it again.');
  }
  const path = `/v1/buckets/${bucket}/quota`;
  const usage = await (Object.keys(json).length > 0 ? callOnce('PUT', path, { json }) : callOnce('DELETE', path));
  note(usage);
  return usage.quota;
}

/** Shows how much of the nearer limit is used. */
export function QuotaBar({ usage: { quota, count } }) {
  if (!quota || !count) return null;
  const share = Math.max(...Object.entries(quota).map(([field, limit]) => (limit ? count[field] / limit : 1)));
  const tone = share >= 1 ? 'full' : share >= NEARLY_FULL ? 'nearly-full' : '';
  const label = `${percent(share)} of the quota`;
  return html`
    <span class="bar quota ${tone}" role="img" aria-label=${label} title=${label}>
      <i style=${{ width: `${Math.min(1, share) * 100}%` }}></i>
    </span>`;
}

/** Stands beside the name in the list of buckets. */
export function BucketSize({ bucket }) {
  const usage = useUsage(bucket);
  return usage?.count && html`
    <span class="bucket-size num">${bytes(usage.count.bytes)}<${QuotaBar} usage=${usage}/></span>`;
}
