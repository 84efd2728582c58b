// The bar of uploads at the bottom of the Files view.
import { connection } from '../net/connection.js';
import { Delay } from '../shell/banners.js';
import { bytes, duration, percent, plural, rate, sum } from '../ui/format.js';
import { html } from '../ui/html.js';
import { report } from '../ui/notices.js';
import { useStore } from '../ui/store.js';
import { Icon, IconButton, ProgressBar } from '../ui/widgets.js';
import { pickFiles } from './picking.js';
import { clearFinished, uploads } from './queue.js';
import { totalMeter } from './rate-meter.js';
import { Receipt } from './receipt.js';

const MAX_LINES = 50;

const shareOf = some => sum(some, upload => upload.doneBytes) / Math.max(1, sum(some, upload => upload.size));

/** The rate and the time left, once they are known. */
function paceOf(active, { bytesPerSecond }) {
  const leftBytes = sum(active, upload => upload.size - upload.doneBytes);
  return bytesPerSecond > 0 ? [rate(bytesPerSecond), `${duration(leftBytes / bytesPerSecond)} left`] : [];
}

function sentenceOf(upload) {
  const progress = `${bytes(upload.doneBytes)} of ${bytes(upload.size)}`;
  if (upload.isComparing) return 'Comparing the file with the stored parts';
  if (upload.error) return upload.error.message;
  if (upload.state === 'interrupted') return `Choose the file again to resume at ${percent(shareOf([upload]))}`;
  if (upload.state === 'cancelled') return 'Cancelled after it was sent. It may have arrived all the same.';
  if (upload.state === 'paused') return `Paused at ${progress}`;
  if (!upload.transfer) return 'Waiting';
  if (connection.state.lostAt) return `Waiting for a node at ${progress}`;
  if (upload.transfer.delay) return html`<${Delay} ...${upload.transfer.delay}/>`;
  return [progress, ...paceOf([upload], upload.transfer.meter)].join(', ');
}

async function chooseAgain(upload) {
  const [file] = await pickFiles({ multiple: false });
  if (file) await upload.resumeWith(file).catch(report);
}

function choicesOf(upload) {
  if (upload.state === 'interrupted') return html`<button onClick=${() => chooseAgain(upload)}>Choose file…</button>`;
  return upload.state === 'conflict' && html`
    <button onClick=${() => upload.keepBoth().catch(report)}>Keep both</button>
    <button onClick=${() => upload.replace()}>Replace</button>`;
}

function controlOf(upload) {
  const { state, name } = upload;
  if (upload.isActive) return { icon: 'pause', label: `Pause ${name}`, onClick: () => upload.pause() };
  if (state === 'paused') return { icon: 'play', label: `Resume ${name}`, onClick: () => upload.goOn() };
  return state === 'failed' && { icon: 'again', label: `Try ${name} again`, onClick: () => upload.goOn() };
}

function Line({ upload }) {
  const { state, name } = upload;
  const control = controlOf(upload);
  const removal = upload.hasEnded ? `Remove from this list: ${name}` : `Cancel ${name}`;
  return html`
    <li class=${state}>
      <bdi class="up-name">${name}</bdi>
      ${state === 'done' ? html`<${Receipt} file=${upload.stored}/>` : html`
        <${ProgressBar} share=${shareOf([upload])} label=${name} kind=${state === 'sending' ? '' : 'held'}/>
        <span class="up-says num">
          <span class=${upload.error && 'wrong'}>${sentenceOf(upload)}</span>${choicesOf(upload)}
        </span>`}
      <span class="up-does">
        ${control && html`<${IconButton} ...${control}/>`}
        <${IconButton} icon="close" label=${removal} onClick=${() => upload.remove()}/>
      </span>
    </li>`;
}

/** Lines keep their places. Only where they are too many, those that need the user or are moving come first. */
function Lines({ all }) {
  const rank = upload => ({ sending: 1, waiting: 2, paused: 2, done: 3 }[upload.state] ?? 0);
  const shown = all.length > MAX_LINES
    ? all.toSorted((a, b) => rank(a) - rank(b)).slice(0, MAX_LINES)
    : all.toSorted((a, b) => b.addedAt - a.addedAt);
  return html`
    <ul>
      ${shown.map(upload => html`<${Line} key=${upload} upload=${upload}/>`)}
      ${all.length > MAX_LINES && html`<li class="faint">and ${plural(all.length - MAX_LINES, 'more file')}</li>`}
    </ul>`;
}

function titleOf(all, active, unfinished) {
  if (active.length > 0) return `Uploading ${plural(active.length, 'file')}`;
  const failed = unfinished.filter(upload => upload.error).length;
  if (failed > 0) return `${plural(failed, 'file is', 'files are')} not uploaded`;
  if (unfinished.length > 0) return 'Uploads are waiting';
  return all.every(upload => upload.state === 'done') ? 'All uploads are done' : 'Some uploads were cancelled';
}

function ButtonsForAll({ all, active, unfinished }) {
  const button = (label, onClick) => html`<button class="quiet" onClick=${onClick}>${label}</button>`;
  const canGoOn = all.some(upload => upload.state === 'paused' || upload.state === 'failed');
  return [
    active.length > 0
      ? button('Pause all', () => all.forEach(upload => upload.pause()))
      : canGoOn && button('Resume all', () => all.forEach(upload => upload.goOn())),
    active.length === 0 && unfinished.length > 1
      && button('Cancel all', () => unfinished.forEach(upload => upload.remove())),
    button('Clear finished', clearFinished),
  ];
}

export function UploadTray() {
  const { all, isUnfolded } = useStore(uploads);
  if (all.length === 0) return null;
  const active = all.filter(upload => upload.isActive);
  const unfinished = all.filter(upload => !upload.hasEnded);
  const recent = all.filter(upload => upload.addedAt >= unfinished[0]?.addedAt);
  return html`
    <section class="uploads ${isUnfolded ? 'open' : ''}" aria-label="Uploads">
      <header>
        <button class="fold" aria-expanded=${isUnfolded} onClick=${() => uploads.update({ isUnfolded: !isUnfolded })}>
          <${Icon} name="fold"/><b>${titleOf(all, active, unfinished)}</b>
          <span class="num">${active.length > 0 && paceOf(active, totalMeter).join(', ')}</span>
        </button>
        <${ButtonsForAll} ...${{ all, active, unfinished }}/>
        ${unfinished.length > 0 && html`<${ProgressBar} share=${shareOf(recent)} label="All uploads" kind="thin"/>`}
      </header>
      ${isUnfolded && html`<${Lines} all=${all}/>`}
    </section>`;
}
