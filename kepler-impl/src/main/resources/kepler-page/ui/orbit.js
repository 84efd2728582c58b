// The mark of KeplerFS: a planet sweeps equal areas in equal times. Three sectors stand for three copies.
import { useEffect, useState } from 'preact/hooks';
import { html } from './html.js';

const YEAR_MILLIS = 24_000;
const MONTHS = Array.from({ length: 12 }, (_, month) => month);

/** An orbit. Its times are in years since the planet was closest to the sun. */
function ellipse(major, eccentricity) {
  const minor = major * Math.sqrt(1 - eccentricity ** 2);
  const sun = major * eccentricity;
  const point = time => {
    // Solves Kepler's equation by iteration.
    let anomaly = 0;
    for (let step = 0; step < 20; step++) anomaly = 2 * Math.PI * time + eccentricity * Math.sin(anomaly);
    return [major * Math.cos(anomaly), -minor * Math.sin(anomaly)];
  };
  const sectors = (time, length) => [time, time + 1 / 3, time + 2 / 3]
    .map(start => `M${sun} 0L${point(start)}A${major} ${minor} 0 0 0 ${point(start + length)}Z`);
  return { major, minor, sun, point, sectors };
}

export function Mark({ size = 28 }) {
  const { major, minor, sun, sectors } = ellipse(14.9, 0.5);
  return html`
    <svg width=${size} height=${size} viewBox="-16 -16 32 32" aria-hidden="true"><g transform="rotate(-24)">
      <path class="mark-area" d=${sectors(0.436, 0.128).join('')}/>
      <ellipse class="mark-line" rx=${major} ry=${minor}/>
      <circle class="mark-sun" cx=${sun} r="3"/>
    </g></svg>`;
}

export function Orbit({ turning = false }) {
  const [millis, setMillis] = useState(0);
  useEffect(() => {
    if (!turning || matchMedia('(prefers-reduced-motion: reduce)').matches) return undefined;
    const frame = requestAnimationFrame(setMillis);
    return () => cancelAnimationFrame(frame);
  });
  const { major, minor, sun, point, sectors } = ellipse(150, 0.56);
  const time = 0.175 + millis / YEAR_MILLIS;
  const startOf = month => (month - 0.5) / 12;
  const [x, y] = point(time);
  return html`
    <svg class="orbit" viewBox="-160 -132 320 264" aria-hidden="true"><g>
      ${sectors(startOf(Math.round(time * 12)), 1 / 12).map(sector => html`<path class="area" d=${sector}/>`)}
      ${MONTHS.map(month => html`<path class="ray" d="M${sun} 0L${point(startOf(month))}"/>`)}
      <ellipse class="path" rx=${major} ry=${minor}/>
      <circle class="focus" cx=${sun} r="7"/>
      <circle class="planet" cx=${x} cy=${y} r="6"/>
    </g></svg>`;
}
