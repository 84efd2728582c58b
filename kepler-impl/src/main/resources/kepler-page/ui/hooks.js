import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { sleep } from '../net/waiting.js';

/** Listens to an event of the window while the component is drawn. */
export function useWindowEvent(name, listener) {
  useLayoutEffect(() => {
    addEventListener(name, listener);
    return () => removeEventListener(name, listener);
  });
}

/** Calls `load(signal)` whenever the inputs change. Returns the `value` or `error` of the last call that has ended. */
export function useLoaded(load, inputs) {
  const [result, setResult] = useState({});
  useEffect(() => {
    const stop = new AbortController();
    const keep = outcome => stop.signal.aborted || setResult(outcome);
    load(stop.signal).then(value => keep({ value }), error => keep({ error }));
    return () => stop.abort();
  }, inputs);
  return result;
}

/** Calls `step(signal)` at once and then after each pause, while the tab is visible. It must not fail. */
export function useRepeated(step, pauseMillis) {
  useLoaded(async signal => {
    while (!signal.aborted) {
      if (!document.hidden) await step(signal);
      await sleep(pauseMillis, signal);
    }
  }, [pauseMillis]);
}

/**
 * Calls `load(after, signal)` for the first page whenever the inputs change. Returns the `pages` so far and the last
 * `error`. `loadMore` adds a page, and is null unless the last one has a `next`.
 */
export function usePages(load, inputs) {
  const [{ pages, error }, setResult] = useState({ pages: [] });
  const running = useRef();
  const loadAfter = before => {
    running.current?.abort();
    running.current = new AbortController();
    const { signal } = running.current;
    const keep = outcome => signal.aborted || setResult(outcome);
    load(before.at(-1)?.next, signal)
      .then(page => keep({ pages: [...before, page] }), failure => keep({ pages: before, error: failure }));
  };
  useEffect(() => {
    loadAfter([]);
    return () => running.current.abort();
  }, inputs);
  return { pages, error, loadMore: pages.at(-1)?.next ? () => loadAfter(pages) : null };
}
