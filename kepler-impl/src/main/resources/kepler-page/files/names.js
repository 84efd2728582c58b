import { plural } from '../ui/format.js';
import { html } from '../ui/html.js';

const MAX_KEY_BYTES = 1024;

/** Characters that show as nothing or turn the text round. Emoji and some scripts need the two joiners. */
const INVISIBLE = /(?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

export const baseName = key => key.slice(key.lastIndexOf('/') + 1);
export const folderOf = key => key.slice(0, key.lastIndexOf('/') + 1);

/** Writes a name so that nothing in it can hide. The escapes are those of the command line. */
export const visible = name => name
  .replace(INVISIBLE, character => `\\u${character.codePointAt(0).toString(16).padStart(4, '0')}`)
  .replace(/^\s+|\s+$/g, spaces => '␣'.repeat(spaces.length)) || '(no name)';

export const nameOf = ({ key }) => visible(baseName(key));

/** Begins a sentence about so many files. If there is only one, it is `file`. */
export const theyWere = (count, file) => (count === 1 ? `${nameOf(file)} was` : `${plural(count, 'file')} were`);

export const Name = ({ of }) => html`<bdi>${visible(of)}</bdi>`;

/** Turns report.pdf into report (2).pdf, and the folder 2026.1/ into 2026.1 (2)/. */
export const numbered = (key, number, isFolder) => (isFolder
  ? `${key.slice(0, -1)} (${number})/`
  : folderOf(key) + baseName(key).replace(/(?<=.)(\.tar)?\.[^.]*$|$/, ending => ` (${number})${ending}`));

export function checkKey(key) {
  const { length } = new TextEncoder().encode(key);
  if (length > MAX_KEY_BYTES) {
    throw new Error(`This name has ${length} bytes with its folders. Shorten it to ${MAX_KEY_BYTES}.`);
  }
}

/** A key may have such parts, but whoever types them means something else. */
export function checkTyped(path) {
  if (path.split('/').some(part => ['', '.', '..'].includes(part.trim()))) {
    throw new Error('A name cannot be blank, “.” or “..”, and neither can a folder in it. Do not begin it with /.');
  }
}

/** Makes a prefix of a folder that somebody typed. */
export function asPrefix(text) {
  const path = text.replace(/^\/+|\/$/g, '');
  if (path) checkTyped(path);
  return path && `${path}/`;
}
