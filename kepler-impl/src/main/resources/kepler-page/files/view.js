// The Files view: the buckets, and the open folder of one of them.
import { useEffect } from 'preact/hooks';
import { folderHref, redirect, route } from '../shell/route.js';
import { useWindowEvent } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { report } from '../ui/notices.js';
import { useStore } from '../ui/store.js';
import { BucketList, buckets, FirstBucket, isBucketName, loadBuckets } from './buckets.js';
import { Folder } from './folder.js';

export function FilesView() {
  const place = useStore(route);
  const { names, next } = useStore(buckets);
  // The name comes from a link that anybody can write, and it becomes part of paths.
  const isNamed = isBucketName(place.bucket);
  const { bucket, prefix, showsDeleted = false } = isNamed ? place : { bucket: names?.[0], prefix: '' };
  const load = () => void loadBuckets(place.bucket ?? '').catch(report);
  useEffect(load, [place.bucket]);
  useWindowEvent('focus', load);
  useEffect(() => {
    if (!isNamed && bucket) redirect(place, folderHref(bucket));
  }, [place, bucket]);
  if (!bucket) return html`<main class="files bare" id="main" tabindex="-1">${names && html`<${FirstBucket}/>`}</main>`;
  return html`
    <main class="files ${place.view === 'buckets' ? 'at-buckets' : ''}" id="main" tabindex="-1">
      <${BucketList} names=${names ?? []} hasMore=${Boolean(next)} current=${bucket}/>
      <${Folder} key=${folderHref(bucket, prefix, showsDeleted)} ...${{ bucket, prefix, showsDeleted }}/>
    </main>`;
}
