import { useState } from 'preact/hooks';
import { announce } from './notices.js';

/**
 * Copies through the event "copy", because a page over plain HTTP has no navigator.clipboard. Safari sends that event
 * only for a selection.
 */
export function useClipboard(text) {
  const [copiedText, setCopiedText] = useState(null);
  const fill = event => {
    event.preventDefault();
    event.clipboardData.setData('text/plain', text);
    setCopiedText(text);
    announce('Copied');
  };
  const copy = ({ currentTarget: button }) => {
    const field = Object.assign(document.createElement('textarea'), { value: text, className: 'unseen', oncopy: fill });
    button.after(field);
    field.focus({ preventScroll: true });
    field.select();
    document.execCommand('copy');
    field.remove();
    button.focus();
  };
  return { copy, isCopied: copiedText === text };
}
