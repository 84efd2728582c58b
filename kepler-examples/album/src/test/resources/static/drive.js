// Chooses a picture and a text in the real page, and logs what the page then says and where it has sent them.
const page = document.querySelector('iframe').contentWindow;
const text = id => page.document.getElementById(id)?.textContent ?? '';
async function until(condition) {
  while (!condition()) await new Promise(done => setTimeout(done, 50));
}

await until(() => text('health'));
const canvas = new OffscreenCanvas(400, 400);
const noise = new ImageData(400, 400);
noise.data.forEach((_, index) => { noise.data[index] = Math.random() * 256; });
canvas.getContext('2d').putImageData(noise, 0, 0);
const chosen = new DataTransfer();
chosen.items.add(new File([await canvas.convertToBlob()], 'noise & more.png', { type: 'text/html' }));
chosen.items.add(new File(['<svg/>'], 'text.png', { type: 'image/png' }));
const input = page.document.getElementById('files');
input.files = chosen.files;
input.dispatchEvent(new Event('change'));
await until(() => text('progress').startsWith('Added'));

const elsewhere = page.performance.getEntriesByType('resource').filter(call => new URL(call.name).origin !== location.origin);
const { url } = await (await fetch('uploads', { method: 'POST' })).json();
const status = (link, bytes) => fetch(link, { method: 'PUT', body: new Blob([new Uint8Array(bytes)]) }).then(answer => answer.status, () => 'hidden');
console.log(`REPORT ${text('progress')} ${text('problems')} elsewhere=${elsewhere.length}`
  + ` large=${await status(url, 21 << 20)} changed=${await status(url.replace('expires=', 'expires=1'), 5 << 20)}`);
