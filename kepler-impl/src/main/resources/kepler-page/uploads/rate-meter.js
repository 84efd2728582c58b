const WINDOW_MILLIS = 5000;

/** Tells the average rate of the last seconds. Senders add bytes, and each redraw takes a sample. */
export class RateMeter {
  bytesPerSecond = 0;
  #bytes = 0;
  #samples = [];

  add(bytes) {
    this.#bytes += bytes;
  }

  sample() {
    const now = { at: performance.now(), bytes: this.#bytes };
    this.#samples = [...this.#samples.filter(sample => now.at - sample.at < WINDOW_MILLIS), now];
    const [oldest] = this.#samples;
    this.bytesPerSecond = 1000 * (now.bytes - oldest.bytes) / Math.max(1, now.at - oldest.at);
  }
}

/** For all uploads together. Small files end too soon to have a rate of their own. */
export const totalMeter = new RateMeter();
