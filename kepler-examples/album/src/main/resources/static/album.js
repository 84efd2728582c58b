// The page of the album. It asks for the pictures and the health every two seconds, so it shows what other instances add.
const REFRESH_MILLIS = 2000;
const MAX_BYTES = 20 * 1024 * 1024; // as in application.yaml

const $ = id => document.getElementById(id);
let pagesShown = 1;
let refreshes = 0;

/** A screen reader repeats a text whenever it is set. */
function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function complain(text) {
  $('problems').appendChild(document.createElement('p')).textContent = text;
}

/** Returns the JSON of the answer, or throws a sentence for the user. */
async function call(path, options) {
  const response = await fetch(path, options).catch(() => {
    throw new Error('This instance does not answer.');
  });
  say($('instance'), response.headers.get('Album-Instance') ?? 'a proxy');
  return read(response);
}

async function read(response) {
  const body = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(body.detail ?? `The answer has status ${response.status}.`);
  return body;
}

function showHealth(level, text) {
  $('health').className = level;
  say($('health'), text);
}

async function refreshCluster() {
  const { health, instances } = await call('cluster');
  $('instances').replaceChildren(...instances.map(({ name, answers }) =>
    Object.assign(document.createElement('li'), answers ? { textContent: name } : { textContent: `${name} is down`, className: 'down' })));
  if (health.redundant) showHealth('good', 'Every picture has all its copies. Any one instance may fail.');
  else if (health.ready) showHealth('warn', `The album works, but ${health.reason.replace(/^no answer/, 'there is no answer')}.`);
  else showHealth('bad', `The album is not available: ${health.reason}.`);
  return health.ready;
}

async function refreshPictures() {
  const turn = ++refreshes;
  const pictures = [];
  let next = null;
  for (let page = 0; page === 0 || (next && page < pagesShown); page++) {
    const answer = await call(next ? `pictures?after=${encodeURIComponent(next)}` : 'pictures');
    pictures.push(...answer.pictures);
    next = answer.next;
  }
  if (turn !== refreshes) return; // A newer listing is on its way.
  showPictures(pictures);
  $('empty').hidden = pictures.length > 0;
  $('more').hidden = !next;
}

/** Tiles that stay are not touched, so they keep the focus and load no image again. */
function showPictures(pictures) {
  const list = $('pictures');
  const ids = new Set(pictures.map(picture => picture.id));
  [...list.children].filter(old => !ids.has(old.dataset.id)).forEach(old => old.remove());
  pictures.forEach((picture, index) => {
    if (list.children[index]?.dataset.id !== picture.id) list.insertBefore(tile(picture), list.children[index] ?? null);
  });
}

function tile(picture) {
  const item = $('tile').content.firstElementChild.cloneNode(true);
  item.dataset.id = picture.id;
  item.querySelector('img').src = `pictures/${picture.id}/thumbnail`;
  item.querySelector('strong').textContent = picture.name;
  item.querySelector('span').textContent = `added through ${picture.addedThrough}`;
  item.querySelector('button').onclick = () => view(picture);
  return item;
}

function view(picture) {
  Object.assign($('viewer').querySelector('img'), { src: `pictures/${picture.id}`, alt: picture.name });
  $('name').textContent = picture.name;
  $('facts').textContent = `${Math.ceil(picture.sizeBytes / 1000).toLocaleString()} kB, added ${new Date(picture.addedAt).toLocaleString()}`;
  $('delete').onclick = () => confirm(`Delete ${picture.name} for everyone?`) && remove(picture);
  $('viewer').showModal();
}

async function remove(picture) {
  $('viewer').close();
  $('problems').replaceChildren();
  try {
    await call(`pictures/${picture.id}`, { method: 'DELETE' });
    say($('progress'), `Deleted ${picture.name}.`);
    $('files').focus({ preventScroll: true });
  } catch (failure) {
    complain(`${picture.name}: ${failure.message}`);
  }
  await refresh();
}

/** Sends a file straight to the gateway if the instance runs one, and otherwise through the application. */
async function send(file) {
  const { id, url } = await call('uploads', { method: 'POST' });
  if (!url) {
    const body = new FormData();
    body.append('file', file);
    return call('pictures', { method: 'POST', body });
  }
  const response = await fetch(url, { method: 'PUT', body: file }).catch(() => {
    throw new Error('The gateway does not answer.');
  });
  await read(response);
  return call(`uploads/${id}?name=${encodeURIComponent(file.name)}`, { method: 'POST' });
}

async function upload(files) {
  $('problems').replaceChildren();
  let added = 0;
  for (const file of files) {
    say($('progress'), `Adding ${file.name} …`);
    try {
      if (file.size > MAX_BYTES) throw new Error('This file has more than 20 MB.');
      await send(file);
      added++;
    } catch (failure) {
      complain(`${file.name}: ${failure.message}`);
    }
  }
  say($('progress'), `Added ${added} of ${files.length}.`);
  await refresh();
}

async function refresh() {
  try {
    if (await refreshCluster()) await refreshPictures();
  } catch (failure) {
    $('instances').replaceChildren();
    showHealth('bad', failure.message);
  }
}

$('files').onchange = ({ target }) => {
  upload([...target.files]);
  target.value = '';
};
$('more').onclick = () => {
  pagesShown++;
  refresh();
};
document.ondragover = event => {
  event.preventDefault();
  document.body.classList.add('dragging');
};
document.ondragleave = () => document.body.classList.remove('dragging');
document.ondrop = event => {
  event.preventDefault();
  document.body.classList.remove('dragging');
  if (event.dataTransfer.files.length > 0) upload([...event.dataTransfer.files]);
};

async function keepRefreshing() {
  if (!document.hidden) await refresh();
  setTimeout(keepRefreshing, REFRESH_MILLIS);
}
keepRefreshing();
