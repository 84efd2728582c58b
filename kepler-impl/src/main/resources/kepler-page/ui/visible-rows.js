import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { html } from './html.js';

/** Rows beyond each edge, so that fast scrolling shows no gap. */
const SPARE_ROWS = 6;
const PHONE = matchMedia('(max-width: 720px)');

export const isPhone = () => PHONE.matches;

/** As in base.css. */
export const rowHeight = () => (isPhone() ? 45 : 37);

/** Tells which rows of a long table to draw, from `first` to before `last`. `box` is for the element that scrolls. */
export function useVisibleRows(total) {
  const box = useRef();
  const [top, setTop] = useState(0);
  const [rowsPerScreen, setRowsPerScreen] = useState(30);
  useLayoutEffect(() => {
    const element = box.current;
    const measure = () => {
      setTop(Math.floor(element.scrollTop / rowHeight()));
      setRowsPerScreen(Math.ceil(innerHeight / rowHeight()));
    };
    measure();
    element.addEventListener('scroll', measure, { passive: true });
    addEventListener('resize', measure);
    return () => removeEventListener('resize', measure);
  }, []);
  const first = Math.max(0, Math.min(top, total - rowsPerScreen) - SPARE_ROWS);
  return { box, first, last: Math.min(total, top + rowsPerScreen + SPARE_ROWS), rowsPerScreen };
}

/** Takes the room of rows that are not drawn. */
export const Spacer = ({ rows }) =>
  rows > 0 && html`<tr class="space" aria-hidden="true" style=${{ height: `${rows * rowHeight()}px` }}></tr>`;
