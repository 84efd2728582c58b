// Shows size, quota, expiry and versioning of a bucket, and changes what the key may change.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { may, mayChangeSettings } from '../net/rights.js';
import { session } from '../net/session.js';
import { ask, Field, useForm } from '../ui/dialogs.js';
import { bytes, dateAndTime, exactBytes, number, plural } from '../ui/format.js';
import { useLoaded } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { announce } from '../ui/notices.js';
import { Dialog, IconButton } from '../ui/widgets.js';
import { changeVersioning, loadExpiry, loadSettings } from './settings.js';
import { changeQuota, countNow, loadUsage, QuotaBar, useUsage } from './usage.js';

const VERSIONING = {
  off: 'Off: keep no old versions',
  on: 'On: keep what is replaced or deleted',
  suspended: 'Suspended: keep no further versions',
};

export const showBucket = bucket => ask(BucketDialog, { bucket });

const Fact = ({ name, children }) => html`<div><dt>${name}</dt><dd>${children}</dd></div>`;

function Usage({ usage }) {
  const [note, setNote] = useState(null);
  const { bucket, quota, count } = usage;
  const limits = [quota?.bytes >= 0 && bytes(quota.bytes), quota?.files >= 0 && plural(quota.files, 'file')];
  const countAgain = () => {
    setNote('Counting…');
    countNow(bucket).then(() => setNote(null), problem => setNote(problem.message));
  };
  return html`
    ${count && html`
      <${Fact} name="Size">
        ${bytes(count.bytes)}
        <span class="faint">
          ${count.olderBytes > 0 && `, ${bytes(count.olderBytes)} in older versions`}
          ${count.partBytes > 0 && `, ${bytes(count.partBytes)} in unfinished uploads`}
        </span>
      <//>
      <${Fact} name="Files">
        ${number(count.files)}
        <span class="faint" hidden=${!count.olderVersions}>, with ${plural(count.olderVersions, 'older version')}</span>
      <//>`}
    <${Fact} name="Counted">
      <span role="status">${note ?? (count ? dateAndTime(count.countedAt) : 'not yet')}</span>
      <${IconButton} icon="again" kind="small" label="Count now" onClick=${countAgain}/>
    <//>
    <${Fact} name="Quota">${limits.filter(Boolean).join(', ') || 'none'}<${QuotaBar} usage=${usage}/><//>`;
}

const EXPIRING = { files: 'Files', 'old-versions': 'Old versions', uploads: 'Unfinished uploads' };

function Expiry({ bucket, settings }) {
  const { value: rules = [], error } = useLoaded(signal => loadExpiry(bucket, settings, signal), []);
  const lines = rules.map(({ prefix, of, age }) => `${EXPIRING[of]}${prefix && ` in ${prefix}`} after ${age}`);
  if (settings.notes?.['s3.lifecycle']) lines.push('By lifecycle rules of S3');
  if (error) lines.push(`Not known. ${error.message}`);
  return lines.length > 0 && html`<${Fact} name="Expiry">${lines.map(line => html`<p>${line}</p>`)}<//>`;
}

function VersioningField({ settings: { versioning, holds } }) {
  const choices = versioning === 'off' ? ['off', 'on'] : ['on', 'suspended'].slice(0, holds ? 1 : 2);
  return html`
    <label class="field">Versioning
      <select name="versioning" aria-describedby="versioning-note">
        ${choices.map(choice => html`
          <option value=${choice} defaultSelected=${choice === versioning}>${VERSIONING[choice]}</option>`)}
      </select>
    </label>
    <small id="versioning-note">
      ${holds ? 'Holds need versions.' : 'Once it is on, it can be suspended, but not turned off.'}
    </small>`;
}

const QuotaFields = ({ limits }) => html`
  <div class="pair">
    <${Field} label="Quota of bytes" name="bytes" defaultValue=${limits.bytes} placeholder="No limit"
      aria-describedby="quota-note"/>
    <${Field} label="Quota of files" name="files" defaultValue=${limits.files} placeholder="No limit"
      inputmode="numeric"/>
  </div>
  <small id="quota-note">A size is like 500MB or 2TiB. Older versions count too.</small>`;

/** The quota as the fields show it. */
const textsOf = ({ bytes: size, files = '' } = {}) =>
  ({ bytes: size >= 0 ? exactBytes(size) : '', files: String(files) });

function quotaOf(values) {
  const [size, files] = [values.bytes.trim(), values.files.trim()];
  if (!/^\d{0,15}$/.test(files)) throw new Error('Give the quota of files as a whole number, such as 10000.');
  return { ...(size && { bytes: size }), ...(files && { files: Number(files) }) };
}

function Changes({ bucket, settings, usage, close }) {
  // Only what the user has changed in the fields is sent.
  const seen = useRef(usage?.quota);
  const limits = textsOf(seen.current);
  const form = useRef();
  // The form takes the place of the button that has the focus.
  useLayoutEffect(() => form.current.elements[0].focus(), []);
  const isOperator = Boolean(usage) && may('operate');
  const hasQuotaFields = isOperator && Boolean(session.state.token);
  const hasFields = hasQuotaFields || mayChangeSettings(bucket);
  const { submit, error } = useForm(async ({ versioning = settings.versioning, ...typed }) => {
    const isNewQuota = Object.keys(typed).some(field => typed[field] !== limits[field]);
    if (isNewQuota) seen.current = await changeQuota(bucket, seen.current, quotaOf(typed));
    if (versioning !== settings.versioning) await changeVersioning(bucket, settings.versioning, versioning);
    announce('Saved');
    close();
  });
  return html`
    <form ref=${form} onSubmit=${submit}>
      ${mayChangeSettings(bucket) && html`<${VersioningField} settings=${settings}/>`}
      ${hasQuotaFields && html`<${QuotaFields} limits=${limits}/>`}
      ${error}
      <div class="does">
        ${hasFields && html`<button class="main">Save</button>`}
        ${isOperator && !hasQuotaFields && html`
          <button type="button" onClick=${() => session.update({ needsKey: true })}>Sign in to set a quota</button>`}
        <button type="button" class="quiet" onClick=${close}>${hasFields ? 'Cancel' : 'Close'}</button>
      </div>
    </form>`;
}

function BucketDialog({ bucket, close }) {
  const usage = useUsage(bucket);
  const load = signal => Promise.all([loadSettings(bucket, signal), loadUsage(bucket, signal).catch(why => why)]);
  const { value: [settings, failure] = [], error } = useLoaded(load, []);
  return html`
    <${Dialog} title="Bucket ${bucket}" onClose=${close}>
      <dl class="usage">
        ${usage && html`<${Usage} usage=${usage}/>`}
        ${settings && !mayChangeSettings(bucket) && html`<${Fact} name="Versioning">${settings.versioning}<//>`}
        ${settings?.notes?.['s3.encryption']?.includes('SSEAlgorithm') && html`<${Fact} name="Encryption">on<//>`}
        ${settings && html`<${Expiry} ...${{ bucket, settings }}/>`}
      </dl>
      ${failure && html`<p role="alert">Size and quota are not known. ${failure.message}</p>`}
      ${settings ? html`<${Changes} ...${{ bucket, settings, close }} usage=${failure ? null : usage}/>` : html`
        ${error && html`<p class="wrong" role="alert">${error.message}</p>`}
        <div class="does"><button class="quiet" onClick=${close}>Close</button></div>`}
    <//>`;
}
