// The ring. The length of an arc is a node's share of the data, and its filled part is how full the disk is.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { byName, bytes, percent, plural, sum } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Icon } from '../ui/widgets.js';
import { useWidth } from './charts.js';
import { arc, at, band, filledRadius, layOut, orbit, pointAt, radiiFor } from './ring-geometry.js';
import { copiesOf, isPresent, worstFirst } from './state.js';
import { timeLeft } from './work.js';

const GLIDE_MILLIS = 900;
const DOT_STEP_MILLIS = 100;
const ALL_NAMED_UP_TO = 12;
const MAX_NAMES = 8;
const REDUCED_MOTION = matchMedia('(prefers-reduced-motion: reduce)');

const byZoneAndName = (one, other) => byName(one.zone, other.zone) || byName(one.label, other.label);

export function Ring({ state, work, chosen, toggle }) {
  const { members, self } = state;
  const [box, width] = useWidth();
  const [pointed, point] = useState(null);
  const radii = radiiFor(width, Math.max(...members.map(member => member.label.length)));
  const { spans, zones } = useGlidingLayout(members);
  const frame = frameOf(width, radii, spans);
  const label = `The ring: ${plural(members.filter(isPresent).length, 'node')} in ${plural(zones.length, 'zone')}. `
    + 'The table of nodes has the same facts.';
  return html`
    <figure class="ring" ref=${box}>
      <svg ...${frame} role="img" aria-label=${label}>
        <${Arcs} ...${{ members, spans, radii, chosen, point, toggle }}/>
        ${zones.length > 1 && zones.map((zone, index) => html`<${Zone} ...${zone} ...${radii} id="zone-${index}"/>`)}
        ${namedOf(members, [pointed, chosen, self], spans, radii).map(member => html`
          <${Name} key=${member.id} member=${member} angle=${spans.get(member.id).middle} ...${radii}/>`)}
        <g class="you-here" transform="translate(${at(spans.get(self).middle, radii.outer - 11)})">
          <circle r="6"/><circle class="dot" r="1.8"/>
        </g>
      </svg>
      <svg ...${frame} class="layer"><${Heart} ...${{ state, work }} ...${radii}/></svg>
      ${work && html`<${Streams} ...${{ work, frame, spans, radii }}/>`}
      <figcaption>${captionOf(members.find(member => member.id === (pointed ?? chosen)))}</figcaption>
    </figure>`;
}

function useGlidingLayout(members) {
  const [shown, show] = useState(() => new Map(members.map(member => [member.id, member.share])));
  const shareOf = member => shown.get(member.id) ?? 0;
  const goal = members.map(member => member.id + member.zone + member.share).join();
  useEffect(() => {
    if (members.every(member => shareOf(member) === member.share)) return undefined;
    const start = performance.now();
    let frame = requestAnimationFrame(function glide() {
      const rest = REDUCED_MOTION.matches ? 0 : Math.max(0, 1 - (performance.now() - start) / GLIDE_MILLIS) ** 3;
      show(new Map(members.map(member => [member.id, member.share + (shareOf(member) - member.share) * rest])));
      if (rest > 0) frame = requestAnimationFrame(glide);
    });
    return () => cancelAnimationFrame(frame);
  }, [goal]);
  return useMemo(() => layOut(members.toSorted(byZoneAndName), shareOf), [goal, shown]);
}

/** Leaves room above and below where a name may stand. */
function frameOf(width, { outer }, spans) {
  const hasName = side => [...spans.values()].some(span => Math.cos(span.middle) * side > 0.8);
  const [above, below] = [1, -1].map(side => outer + (hasName(side) ? 44 : 12));
  return { width: '100%', height: above + below, viewBox: `${-width / 2} ${-above} ${width} ${above + below}` };
}

/** Hundreds of arcs are drawn again only when one of them looks different. */
function Arcs({ members, spans, radii: { inner, outer }, chosen, point, toggle }) {
  const look = members.map(member => member.tone + member.fullness?.toFixed(2)).join();
  const levelOf = member => filledRadius(member.fullness ?? (member.tone === 'dead' ? 1 : 0), inner, outer);
  return useMemo(() => html`
    <pattern id="hatch" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <path d="M0 0V5"/>
    </pattern>
    ${members.map(member => html`
      <g key=${member.id} class="arc ${member.tone} ${member.id === chosen ? 'chosen' : ''}"
          onMouseEnter=${() => point(member.id)} onMouseLeave=${() => point(null)} onClick=${() => toggle(member.id)}>
        <path class="arc-track" d=${band(spans.get(member.id), inner, outer)}/>
        <path class="arc-fill" d=${band(spans.get(member.id), inner, levelOf(member))}/>
      </g>`)}`, [look, spans, outer, chosen]);
}

function Zone({ id, name, from, to, middle, inner }) {
  // In the lower half the text runs the other way, so that it stands upright.
  const baseline = Math.cos(middle) < 0 ? arc(to, from, inner - 14) : arc(from, to, inner - 24);
  const fits = (to - from) * (inner - 24) > 6.5 * name.length;
  return html`
    <g class="zone">
      <path class="zone-line" d="M${arc(from, to, inner - 5)}"/>
      <path id=${id} d="M${baseline}"/>
      ${fits && html`<text><textPath href="#${id}" startOffset="50%" text-anchor="middle">${name}</textPath></text>`}
    </g>`;
}

/** In a large ring only members that matter get a name, and none that would cover a more important one. */
function namedOf(members, [pointed, chosen, self], spans, { outer }) {
  if (members.length <= ALL_NAMED_UP_TO) return members;
  const withId = id => members.filter(member => member.id === id);
  const troubled = members.filter(member => member.tone !== 'well').sort(worstFirst);
  const named = [];
  for (const member of [...withId(pointed), ...withId(chosen), ...troubled, ...withId(self)]) {
    const [x, y] = pointAt(spans.get(member.id).middle, outer);
    const isFree = named.every(other => Math.abs(other.x - x) > 10 * member.label.length || Math.abs(other.y - y) > 34);
    if (isFree && named.length < MAX_NAMES) named.push({ member, x, y });
  }
  return named.map(name => name.member);
}

function Name({ member, angle, outer }) {
  const [x, y] = pointAt(angle, outer + 14);
  const [across, down] = pointAt(angle, 1);
  const anchor = (Math.abs(across) < 0.25 && 'middle') || (across > 0 ? 'start' : 'end');
  const shift = (Math.abs(down) < 0.9 && -3) || (down < 0 ? -18 : 10);
  return html`
    <g class="node-name ${member.tone}" transform="translate(${x} ${y + shift})" text-anchor=${anchor}>
      <text>${member.label}</text>
      <text class="note" y="16">${member.tone === 'well' ? percent(member.share) : member.word}</text>
    </g>`;
}

/** Chunks are spread evenly, so the owners that answer tell the size of the whole. After a move, some still hold more. */
function storedBytes(state) {
  const owners = state.members.filter(member => member.owner && member.bytesUsed >= 0);
  const ownedBytes = ({ bytesUsed, compression, surplusBytes = 0 }) =>
    Math.max(0, bytesUsed + (compression?.savedBytes ?? 0) - surplusBytes);
  return sum(owners, ownedBytes) / (sum(owners, member => member.share) * copiesOf(state) || 1);
}

function Heart({ state, work, isSmall }) {
  const kept = state.isLive && state.repair?.complete ? `in ${plural(copiesOf(state), 'replica', 'replicas')}` : 'stored';
  return html`
    <g class="heart ${isSmall ? 'small' : ''}">
      <text class="big" y=${isSmall ? 0 : -4}>${bytes(work ? work.leftBytes : storedBytes(state))}</text>
      <text y="18">${work ? 'left to copy' : kept}</text>
      ${work && !isSmall && html`<text y="36">${work.paused ? 'paused' : timeLeft(work)}</text>`}
    </g>`;
}

/** A layer of its own, so that the running dots do not have the browser paint the ring again. */
function Streams({ work, frame, spans, radii }) {
  const streams = work.streams.filter(([from, to]) => from !== to && spans.has(from) && spans.has(to)).sort();
  const path = streams.map(([from, to]) => orbit(spans.get(from).middle, spans.get(to).middle, radii)).join('');
  const dots = useRunningDots(!work.paused && !REDUCED_MOTION.matches);
  return html`
    <svg ...${frame} class="layer flows ${work.paused ? 'held' : ''}" aria-hidden="true">
      <path ref=${dots} d=${path}/>
    </svg>`;
}

/** Moves the dots pixel by pixel. An animation in CSS would keep the browser busy in every frame, for hours. */
function useRunningDots(isRunning) {
  const path = useRef();
  useEffect(() => {
    const { style } = path.current;
    let offset = 0;
    const timer = isRunning && setInterval(() => (style.strokeDashoffset = --offset), DOT_STEP_MILLIS);
    return () => clearInterval(timer);
  }, [isRunning]);
  return path;
}

function captionOf(member) {
  if (!member) {
    return html`Length: share of the data. Filled: how full the disk is.${' '}
      <span class="nowrap"><${Icon} name="here" size="13"/> the node you are connected to.</span>`;
  }
  const { label, zone, share, diskBytes, freeBytes } = member;
  const disk = diskBytes && `${bytes(diskBytes - freeBytes)} of ${bytes(diskBytes)} used`;
  return html`<b>${label}</b> ${[zone, `holds ${percent(share)} of the data`, disk].filter(Boolean).join(', ')}`;
}
