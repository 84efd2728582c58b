// The address names the place: #/cluster, #/keys, #/buckets, #/files/{bucket}/{prefix} or the same with #/deleted.
import { NOBODY, onUserChange } from '../net/session.js';
import { Store } from '../ui/store.js';

function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // Somebody typed a % by hand.
  }
}

/** The other views leave bucket and prefix as they are, so that "Files" leads back to them. */
function parse(hash) {
  const [, view, bucket = '', ...folders] = hash.split('/').map(decode);
  if (['cluster', 'keys', 'buckets'].includes(view)) return { view };
  const prefix = folders.join('/').replace(/[^/]$/, '$&/');
  return { view: 'files', bucket, prefix, showsDeleted: view === 'deleted' };
}

export const route = new Store({ bucket: '', prefix: '', ...parse(location.hash) });

export const folderHref = (bucket, prefix = '', showsDeleted = false) => (showsDeleted ? '#/deleted/' : '#/files/')
  + (bucket && `${bucket}/${prefix}`.split('/').map(encodeURIComponent).join('/'));

export const openFolder = (...place) => location.assign(folderHref(...place));

/** Corrects an address, unless the user has left it. The event of such a move comes later. */
export function redirect(from, href) {
  const { view, bucket } = parse(location.hash);
  if (view === 'files' && bucket === from.bucket) location.replace(href);
}

addEventListener('hashchange', () => route.update(parse(location.hash)));

// The address has the names of the last user's bucket and folder.
onUserChange(lastUser => {
  if (lastUser === NOBODY) return;
  history.replaceState(null, '', folderHref(''));
  route.update(parse(location.hash));
});
