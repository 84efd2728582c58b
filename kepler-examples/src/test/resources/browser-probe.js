// The part of Browser.java that runs in the page.
window.probe = {
  all: selector => [...document.querySelectorAll(selector)],

  textOf: element => (element.innerText ?? element.textContent).replace(/\s+/g, ' ').trim(),

  text: selector => probe.all(selector).map(probe.textOf).join(' '),

  controls: label => probe.all('button, a, input, label')
    .filter(control => control.ariaLabel === label || probe.textOf(control) === label),

  /** The middle of the first element that a click would reach, or null. Until `hasMissed`, no other element gets a click. */
  middleOf(elements) {
    for (const element of elements) {
      element.scrollIntoView({ block: 'nearest' });
      const { left, top, width, height } = element.getBoundingClientRect();
      const [x, y] = [left + width / 2, top + height / 2];
      if (!element.disabled && element.contains(document.elementFromPoint(x, y))) {
        probe.aim = { element };
        return { x, y };
      }
    }
    return null;
  },

  /** Whether the page has moved or disabled the element between `middleOf` and the click. */
  hasMissed() {
    const { isMissed, element } = probe.aim ?? {};
    probe.aim = null;
    return Boolean(isMissed || element?.disabled);
  },

  /** Focuses a field to paste into. While a dialog is open, nothing outside of it takes the focus. */
  offerField() {
    probe.field = document.createElement('textarea');
    (document.querySelector('dialog') ?? document.body).append(probe.field);
    probe.field.focus();
  },

  async takeField() {
    await probe.drawn();
    probe.field.remove();
    return probe.field.value;
  },

  async drawn() {
    await new Promise(requestAnimationFrame);
    await document.fonts.ready;
    await new Promise(requestAnimationFrame);
  },

  /** Scrolls by three rows in each frame, for two seconds. */
  async framesPerSecond(selector) {
    const start = await new Promise(requestAnimationFrame);
    let frames = 0;
    for (; await new Promise(requestAnimationFrame) - start <= 2000; frames++) probe.all(selector)[0].scrollBy(0, 111);
    return frames / 2;
  },

  /** Timers of this length wait for releaseTimers, so that a slow test does not race with them. */
  holdTimers(heldMillis) {
    const [set, clear, held] = [setTimeout, clearTimeout, new Set()];
    window.setTimeout = (action, millis) => (millis === heldMillis ? held.add(action) && action : set(action, millis));
    window.clearTimeout = timer => held.delete(timer) || clear(timer);
    probe.releaseTimers = () => held.forEach(action => action());
  },

  async barriers() {
    await probe.drawn();
    const runOnly = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
    const { violations } = await axe.run({ runOnly, resultTypes: ['violations'], preload: false, iframes: false });
    const tooWide = probe.all('html, main, aside, dialog, .scroll').filter(box => box.scrollWidth > box.clientWidth);
    return [
      ...violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`),
      ...tooWide.map(box => `${box.tagName}.${box.className} scrolls sideways`),
    ];
  },
};

for (const type of ['pointerdown', 'mousedown', 'pointerup', 'mouseup', 'click']) {
  addEventListener(type, event => {
    const { aim } = probe;
    if (!aim || !event.isTrusted) return;
    aim.isMissed ||= !aim.element.contains(event.target);
    if (aim.isMissed) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else if (type === 'click') {
      probe.aim = null;
    }
  }, { capture: true });
}

addEventListener('securitypolicyviolation', event => console.error(event.violatedDirective, event.blockedURI));
