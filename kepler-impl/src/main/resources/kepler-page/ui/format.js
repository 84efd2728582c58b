// Numbers and times as people read them. Sizes are decimal, and dates follow the browser's locale.
const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
const CLOCK = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' });
const DATE_AND_TIME = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23' });
const DATE_AND_SECOND
  = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });

const withUnit = (value, unit) => `${value}\u00a0${unit}`;

export function bytes(count) {
  let value = count;
  let unit = 0;
  while (value >= 999.5 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  if (unit === 0 || value >= 99.5) return withUnit(Math.round(value), UNITS[unit]);
  return withUnit(value >= 9.95 ? Number(value.toFixed(1)) : value.toFixed(1), UNITS[unit]);
}

/** Writes a size as somebody would type it, and does not round. */
export function exactBytes(count) {
  const units = ['T', 'G', 'M', 'K']
    .flatMap((letter, index) => [[`${letter}B`, 1000 ** (4 - index)], [`${letter}iB`, 1024 ** (4 - index)]]);
  const [unit, size] = units.find(([, factor]) => count > 0 && count % factor === 0) ?? ['', 1];
  return count / size + unit;
}

export function duration(seconds) {
  if (!Number.isFinite(seconds)) return 'unknown time';
  if (seconds < 1) return 'a moment';
  if (seconds < 60) return withUnit(Math.ceil(seconds), 's');
  const minutes = Math.round(seconds / 60);
  if (minutes < 60) return withUnit(minutes, 'min');
  if (minutes < 48 * 60) return `${withUnit(Math.floor(minutes / 60), 'h')} ${withUnit(minutes % 60, 'min')}`;
  return withUnit(Math.round(minutes / (24 * 60)), 'days');
}

export const rate = bytesPerSecond => `${bytes(bytesPerSecond)}/s`;
export const number = value => String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, '\u2009');
export const plural = (count, one, many = `${one}s`) => withUnit(number(count), count === 1 ? one : many);
export const capital = text => text.replace(/^./, first => first.toUpperCase());
export const percent = share => withUnit((share * 100).toFixed(share >= 0.0995 ? 0 : 1), '%');
export const clock = time => CLOCK.format(new Date(time));
export const dateAndTime = time => DATE_AND_TIME.format(new Date(time));
export const dateAndSecond = time => DATE_AND_SECOND.format(new Date(time));

/** The count of a list that may have further pages. */
export const atLeast = (count, noun, hasMore) => (hasMore ? `${number(count)}+ ${noun}s` : plural(count, noun));

/** Compares names so that node-2 comes before node-10. */
export const byName = new Intl.Collator('en', { numeric: true }).compare;
export const sum = (items, valueOf) => items.reduce((total, item) => total + valueOf(item), 0);
