// The shapes of the ring. Angles are radians, clockwise from the top.
const TURN = 2 * Math.PI;
const MANY_NODES = 60;

export const pointAt = (angle, radius) => [radius * Math.sin(angle), -radius * Math.cos(angle)];
export const at = (angle, radius) => pointAt(angle, radius).map(value => value.toFixed(2)).join(' ');

/** The start of an arc and the arc, to follow an M or an L in a path. */
export function arc(from, to, radius) {
  const flags = `${Number(Math.abs(to - from) > Math.PI)} ${Number(to > from)}`;
  return `${at(from, radius)}A${radius} ${radius} 0 ${flags} ${at(to, radius)}`;
}

/** SVG cannot draw an arc that ends where it begins, so each edge has two halves. */
export const band = ({ from, middle, to }, inner, outer) =>
  `M${arc(from, middle, outer)}L${arc(middle, to, outer)}L${arc(to, middle, inner)}L${arc(middle, from, inner)}Z`;

/** The radius up to which a band has this part of its area. */
export const filledRadius = (part, inner, outer) => Math.sqrt(inner ** 2 + part * (outer ** 2 - inner ** 2));

export function radiiFor(width, longestName) {
  const roomForNames = 38 + 7.6 * longestName;
  const outer = Math.max(96, Math.min(Math.max(200, innerHeight * 0.258), 320, width / 2 - roomForNames));
  return { outer, inner: outer * 0.78, isSmall: outer < 150 };
}

const spanOf = (from, to) => ({ from, to, middle: (from + to) / 2 });

/** Gives each member and each zone its span of angles. A member without a share keeps a sliver. */
export function layOut(members, shareOf) {
  const byZone = Map.groupBy(members, member => member.zone);
  const isCrowded = members.length > MANY_NODES;
  const zoneGap = byZone.size > 1 ? Math.min(isCrowded ? 0.028 : 0.05, 1 / byZone.size) : 0;
  const gap = members.length > 1 ? Math.min(0.009, 0.45 / members.length) : 0;
  const sizeOf = member => Math.max(shareOf(member), Math.min(0.005, 0.3 / members.length));
  const scale = (TURN - zoneGap * byZone.size) / members.reduce((total, member) => total + sizeOf(member), 0);
  const spans = new Map();
  const zones = [];
  let angle = zoneGap / 2;
  for (const [name, neighbours] of byZone) {
    const zoneStart = angle;
    for (const member of neighbours) {
      const start = angle;
      angle += sizeOf(member) * scale;
      spans.set(member.id, spanOf(start + gap / 2, angle - gap / 2));
    }
    zones.push({ name, ...spanOf(zoneStart, angle) });
    angle += zoneGap;
  }
  return { spans, zones };
}

/** A curve between two angles that takes the shorter way round the text in the middle. */
export function orbit(from, to, { inner, isSmall }) {
  const radius = inner - (isSmall ? 33 : 43);
  const turn = ((to - from + 1.5 * TURN) % TURN) - Math.PI;
  const chordRadius = radius * Math.cos(turn / 2);
  const lowest = Math.min(radius - 4, Math.max(chordRadius * 0.8, isSmall ? 54 : 80));
  return `M${at(from, radius)}Q${at(from + turn / 2, 2 * lowest - chordRadius)} ${at(to, radius)}`;
}
