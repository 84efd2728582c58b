// The fields of an access key, and the JSON that they stand for.
import { clusterMillis } from '../net/api.js';
import { Field, Tick } from '../ui/dialogs.js';
import { dateAndTime } from '../ui/format.js';
import { html } from '../ui/html.js';

export const RIGHTS = [
  ['read', 'May read in'], ['write', 'May write in'], ['buckets', 'May create and delete these buckets'],
];

const DAY_MILLIS = 86_400_000;
const LIFETIMES = [['1 day', 1], ['30 days', 30], ['1 year', 365]];

export const KeyFields = ({ name, rights, offline, expiresAt, disabled }) => html`
  <${Field} label="Name" name="name" defaultValue=${name} maxlength="100" required/>
  ${RIGHTS.map(([right, label]) => html`
    <${Field} label=${label} name=${right} defaultValue=${rights?.[right].join(', ')} placeholder="No bucket"
      aria-describedby="patterns"/>`)}
  <small id="patterns">Name buckets with commas between them: photos, logs-*. A star alone means all.</small>
  <label class="field">Valid
    <select name="days">
      ${expiresAt && html`<option value="same">until ${dateAndTime(expiresAt)}</option>`}
      <option value="endless">without an end</option>
      ${LIFETIMES.map(([words, days]) => html`<option value=${days}>for ${words}</option>`)}
    </select>
  </label>
  <${Tick} name="operate" defaultChecked=${rights?.operate}>May operate the cluster, and give itself every permission<//>
  <${Tick} name="offline" defaultChecked=${offline}>Keeps working at a node that is cut off, even if revoked meanwhile<//>
  ${name && html`<${Tick} name="disabled" defaultChecked=${disabled}>Disabled<//>`}`;

function endOf(days, before) {
  if (days === 'same') return before.expiresAt;
  return days === 'endless' ? null : new Date(clusterMillis() + days * DAY_MILLIS).toISOString();
}

/** The same JSON for the same rights, whatever their order. */
const inOrder = rights =>
  ({ ...Object.fromEntries(RIGHTS.map(([right]) => [right, rights[right].toSorted()])), operate: rights.operate });

/** Returns only the fields that differ from the key `before`, so that other operators' changes to the rest stay. */
export function changesOf(values, before = {}) {
  const patterns = RIGHTS.map(([right]) => [right, values[right].split(/[\s,]+/).filter(Boolean)]);
  const wanted = {
    name: values.name,
    rights: inOrder({ ...Object.fromEntries(patterns), operate: 'operate' in values }),
    expiresAt: endOf(values.days, before),
    disabled: 'disabled' in values,
  };
  const present = { expiresAt: null, ...before, rights: before.rights && inOrder(before.rights) };
  const differs = ([field, value]) => JSON.stringify(value) !== JSON.stringify(present[field]);
  const changes = Object.fromEntries(Object.entries(wanted).filter(differs));
  // The API replaces `rights` and `offline` together.
  const offline = 'offline' in values;
  const changesRights = 'rights' in changes || offline !== Boolean(before.offline);
  return changesRights ? { ...changes, rights: wanted.rights, ...(offline && { offline }) } : changes;
}
