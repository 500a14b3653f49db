/** Keeps the keyboard focus when an update moves the focused element, and passes it to the nearest container when one removes it. */
export function keepFocus() {
  /** @type {HTMLElement[]} The element that had the focus last, and its ancestors at that time. */
  let path = [];
  document.addEventListener('focusin', event => {
    path = event.composedPath().filter(target => target instanceof HTMLElement);
  });
  new MutationObserver(records => {
    if (document.activeElement !== document.body) return;
    const removed = new Set(records.flatMap(record => [...record.removedNodes]));
    if (!path.some(element => removed.has(element))) return;
    const target = path.find((element, index) => element.isConnected && (index === 0 || element.matches('.card, dialog form')))
      ?? document.querySelector('main');
    if (target && target !== path[0]) target.tabIndex = -1;
    target?.focus({ preventScroll: true });
  }).observe(document.body, { childList: true, subtree: true });
}
