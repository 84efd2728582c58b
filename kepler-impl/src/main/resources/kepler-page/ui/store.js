import { useLayoutEffect, useReducer } from 'preact/hooks';

/** Holds state that outlives components, and tells listeners when it changes. */
export class Store {
  #listeners = new Set();

  constructor(state) {
    this.state = state;
  }

  /** Replaces the given fields. */
  update(fields) {
    this.state = { ...this.state, ...fields };
    [...this.#listeners].forEach(listener => listener());
  }

  /** Returns a function that ends the subscription. */
  subscribe(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Waits until the state meets a condition. */
  async until(condition) {
    while (!condition(this.state)) {
      const { promise, resolve } = Promise.withResolvers();
      const unsubscribe = this.subscribe(resolve);
      await promise;
      unsubscribe();
    }
  }
}

/** Returns the state or a part of it, and draws the component again when that changes. */
export function useStore(store, select = state => state) {
  const [, redraw] = useReducer(count => count + 1, 0);
  const drawn = select(store.state);
  useLayoutEffect(() => {
    const compare = () => select(store.state) !== drawn && redraw();
    compare();
    return store.subscribe(compare);
  });
  return drawn;
}
