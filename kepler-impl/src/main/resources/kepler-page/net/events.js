// Reads GET /v1/cluster/events. It uses fetch, because EventSource cannot send a key.
import { reloadSession, request } from './api.js';
import { checkConnection, connection, noteAnswer } from './connection.js';
import { session } from './session.js';
import { backoffMillis, sleep } from './waiting.js';

/** A node sends something every 10 seconds. */
const MAX_SILENCE_MILLIS = 25_000;

/** Members change in bursts. */
const BURST_MILLIS = 300;

let reloading = null;

/** Calls `onEvent(name, data)` while the tab is visible. All tabs share six connections to a node. */
export function followEvents(onEvent) {
  let following = null;
  const restart = () => {
    following?.abort();
    onEvent('closed');
    following = new AbortController();
    if (!document.hidden && session.state.auth && !session.state.needsKey) follow(onEvent, following.signal);
  };
  document.addEventListener('visibilitychange', restart);
  session.subscribe(restart);
}

async function follow(onEvent, signal) {
  let failures = 0;
  const deliver = (name, data) => {
    if (name === 'status') noteLabel(data);
    if (name === 'status' || name === 'member') learnFallbacks();
    if (name === 'bye') checkConnection({ isStopping: true });
    try {
      onEvent(name, data);
    } catch (mistake) {
      reportError(mistake); // It must not look like a failure of the network.
    }
  };
  while (!signal.aborted) {
    const problem = await readStream(deliver, signal).catch(error => error);
    if (signal.aborted) return;
    deliver('closed');
    const isRefused = problem?.kind && problem.kind !== 'unreachable';
    failures = isRefused ? failures + 1 : 0;
    if (isRefused) await readStatus(deliver, signal);
    else await checkConnection();
    await sleep(backoffMillis(failures), signal);
  }
}

function learnFallbacks() {
  reloading ??= sleep(BURST_MILLIS).then(() => {
    reloading = null;
    reloadSession();
  });
}

function noteLabel({ self, members }) {
  const label = members.find(member => member.id === self)?.label;
  if (label) connection.update({ label });
}

/** A node of an older build has no stream, and a busy one refuses it. Both still tell their status. */
function readStatus(deliver, signal) {
  return request('GET', '/v1/cluster', { signal })
    .then(status => deliver('status', status), problem => signal.aborted || deliver('refused', problem));
}

async function readStream(deliver, stopped) {
  const silence = new AbortController();
  const watch = () => setTimeout(() => silence.abort(), MAX_SILENCE_MILLIS);
  let timer = watch();
  const read = async response => {
    for await (const block of blocksOf(response)) {
      clearTimeout(timer);
      timer = watch();
      noteAnswer();
      const name = field(block, 'event');
      if (name) deliver(name, JSON.parse(field(block, 'data') ?? '{}'));
    }
  };
  const signal = AbortSignal.any([stopped, silence.signal]);
  await request('GET', '/v1/cluster/events', { read, signal, isEndless: true }).finally(() => clearTimeout(timer));
}

/** Yields each event or comment. An empty line ends it. */
async function* blocksOf(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let unfinished = '';
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const blocks = (unfinished + piece.value).split('\n\n');
    unfinished = blocks.pop();
    yield* blocks;
  }
}

const field = (block, name) =>
  block.split('\n').find(line => line.startsWith(`${name}:`))?.slice(name.length + 1).trim();
