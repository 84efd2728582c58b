import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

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
