// Lines over the last ten minutes. A point is an object, and a line draws one of its fields.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { clusterMillis } from '../net/api.js';
import { clock, rate } from '../ui/format.js';
import { html } from '../ui/html.js';
import { POINTS, POINT_MILLIS } from './state.js';

export const TRAFFIC_LINES = [{ field: 'received', name: 'Received' }, { field: 'sent', name: 'Sent' }];

const MARGIN = { left: 62, right: 8, top: 8, bottom: 22 };
const OLDEST = POINTS - 1;

/** Returns a ref for an element, and the width of that element. */
export function useWidth() {
  const box = useRef();
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    setWidth(box.current.clientWidth);
    const observer = new ResizeObserver(([{ target }]) => requestAnimationFrame(() => setWidth(target.clientWidth)));
    observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  return [box, width];
}

export function totalTraffic(members) {
  const length = Math.max(...members.map(member => member.points.length));
  const totals = Array.from({ length }, () => ({ received: 0, sent: 0 }));
  for (const { points } of members) {
    points.forEach(({ received = 0, sent = 0 }, index) => {
      const total = totals[length - points.length + index];
      total.received += received;
      total.sent += sent;
    });
  }
  return totals;
}

export const peakOf = (points, lines) =>
  Math.max(...lines.map(({ field }) => points.reduce((peak, point) => Math.max(peak, point[field] ?? 0), 1)));

/** The age of a point counts back from the newest one. */
const xOf = (age, width) => (1 - age / OLDEST) * width;

function pathOf(points, field, { width, height, top }) {
  return points.map((point, index) => {
    if (point[field] === undefined) return '';
    const x = xOf(points.length - 1 - index, width);
    const y = (1 - point[field] / top) * height;
    return `${points[index - 1]?.[field] === undefined ? 'M' : 'L'}${x.toFixed(1)} ${y.toFixed(1)}`;
  }).join('');
}

const Lines = ({ points, lines, scale }) =>
  lines.map(({ field }) => html`<path class="line ${field}" d=${pathOf(points, field, scale)}/>`);

/** The traffic in a row of the table. All rows have the same `top`, so that they compare. */
export const Sparkline = ({ points, top }) => html`
  <svg class="spark" width="104" height="22" aria-hidden="true">
    <${Lines} points=${points} lines=${TRAFFIC_LINES} scale=${{ width: 104, height: 21, top }}/>
  </svg>`;

function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 3, 4, 5, 6, 8, 10].find(digit => digit * power >= value) * power;
}

/** Pointer and arrows choose a moment. To a screen reader it is a slider, so that it reads each value. */
export function Chart({ title, points, lines, height, flags = [], format = rate }) {
  const [box, outerWidth] = useWidth();
  const [age, setAge] = useState(0);
  const width = Math.max(60, outerWidth - MARGIN.left - MARGIN.right);
  const scale = { width, height: height - MARGIN.top, top: roundUp(peakOf(points, lines) * 1.05) };
  const point = points.at(-1 - age) ?? {};
  const valueOf = ({ name, field }) => `${name} ${point[field] === undefined ? '–' : format(point[field])}`;
  const moment = age === 0 ? 'now' : clock(clusterMillis() - age * POINT_MILLIS);
  return html`
    <figure class="chart">
      <figcaption>
        <b>${title}</b>
        ${lines.map(line => html`<span class="key num ${line.field}">${valueOf(line)}</span>`)}
        <span class="moment">${moment}</span>
      </figcaption>
      <div ref=${box} class="plot" tabindex="0" role="slider" aria-label=${title} ...${cursorEvents(age, setAge, width)}
          aria-valuemin=${-OLDEST} aria-valuemax="0" aria-valuenow=${-age}
          aria-valuetext="${moment}: ${lines.map(valueOf).join(', ')}">
        <svg width="100%" height=${height + MARGIN.bottom} aria-hidden="true">
          <g transform="translate(${MARGIN.left} ${MARGIN.top})">
            <${Grid} ...${scale} format=${format}/>
            ${flags.map(entry => flagOf(entry, scale))}
            <${Lines} ...${{ points, lines, scale }}/>
            ${age > 0 && html`<path class="cursor" d="M${xOf(age, width)} 0V${scale.height}"/>`}
          </g>
        </svg>
      </div>
    </figure>`;
}

function cursorEvents(age, setAge, width) {
  const moveTo = wanted => setAge(Math.max(0, Math.min(OLDEST, Math.round(wanted))));
  return {
    onBlur: () => moveTo(0),
    onPointerLeave: () => moveTo(0),
    onPointerMove({ clientX, currentTarget }) {
      moveTo((1 - (clientX - currentTarget.getBoundingClientRect().left - MARGIN.left) / width) * OLDEST);
    },
    onKeyDown(event) {
      const step = { ArrowLeft: 1, ArrowRight: -1, Home: POINTS, End: -POINTS }[event.key];
      if (!step) return;
      event.preventDefault();
      moveTo(age + step);
    },
  };
}

const Grid = ({ width, height, top, format }) => html`
  <g class="grid">
    ${[0, 0.5, 1].map(part => html`
      <path d="M0 ${(1 - part) * height}H${width}"/>
      <text x="-8" y=${(1 - part) * height + 4} text-anchor="end">${part ? format(top * part) : '0'}</text>`)}
    <text y=${height + 17}>10 min ago</text>
    <text x=${width / 2} y=${height + 17} text-anchor="middle">5 min</text>
    <text x=${width} y=${height + 17} text-anchor="end">now</text>
  </g>`;

function flagOf({ at, tone, label = '', text }, { width, height }) {
  const age = Math.max(0, Math.round((clusterMillis() - Date.parse(at)) / POINT_MILLIS));
  return age <= OLDEST && html`
    <g class="flag ${tone}" transform="translate(${xOf(age, width)})">
      <title>${label} ${text}</title><path class="pole" d="M0 -6V${height}"/><path d="M-4 -8h8l-4 6z"/>
    </g>`;
}
