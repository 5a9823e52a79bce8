// @ts-check
// Moving around a scan: zoom, rotation, other pages of the file, and the other entries of a search or a review.

import { address, h } from "./dom.js";
import { neighbours } from "./lists.js";

/** Widths of the scan, as multiples of its pane. */
const ZOOMS = [0.5, 0.75, 1, 1.5, 2, 3, 4, 6, 8];
/** Kept from page to page, in this tab. */
const ZOOM = "zoom";

/**
 * Lets a scan be zoomed, by buttons and by Ctrl with the wheel, and dragged. Returns the buttons.
 * @param {HTMLElement} pane scrolls @param {HTMLElement} sheet
 */
export function zoomControls(pane, sheet) {
  const [least, most] = [ZOOMS[0], ZOOMS[ZOOMS.length - 1]];
  let zoom = 1;
  const label = h("button", { type: "button", "data-key": "0", title: "Fit to width (0)", onclick: () => set(1) });
  /** @param {number} wanted @param {{clientX: number, clientY: number}} [fixed] stays where it is; default: the middle */
  const set = (wanted, fixed) => {
    const [frame, before] = [pane.getBoundingClientRect(), sheet.getBoundingClientRect()];
    const [x, y] = [fixed?.clientX ?? frame.left + frame.width / 2, fixed?.clientY ?? frame.top + frame.height / 2];
    zoom = Math.min(most, Math.max(least, wanted));
    sheet.style.width = `${100 * zoom}%`;
    label.textContent = `${Math.round(100 * zoom)} %`;
    sessionStorage.setItem(ZOOM, String(zoom));
    if (before.width === 0) return;
    const after = sheet.getBoundingClientRect();
    const growth = after.width / before.width;
    pane.scrollBy(after.left + (x - before.left) * growth - x, after.top + (y - before.top) * growth - y);
  };
  set(Number(sessionStorage.getItem(ZOOM)) || 1);
  pane.addEventListener("wheel", (event) => {
    // A pinch on a touchpad arrives as the same event.
    if (!event.ctrlKey) return;
    event.preventDefault();
    set(zoom * Math.exp(-Math.max(-30, Math.min(30, event.deltaY)) / 100), event);
  }, { passive: false });
  pane.onpointermove = (event) => {
    if (event.pointerType === "mouse" && event.buttons === 1) pane.scrollBy(-event.movementX, -event.movementY);
  };
  const step = (/** @type {string} */ sign, /** @type {string} */ key, /** @type {string} */ title, /** @type {() => number} */ next) =>
    h("button", { type: "button", "data-key": key, "aria-label": title, title: `${title} (${key})`, onclick: () => set(next()) }, sign);
  return h("span.zoom", { role: "group", "aria-label": "Zoom" },
    step("−", "-", "Zoom out", () => ZOOMS.findLast((value) => value < zoom) ?? least), label,
    step("+", "+", "Zoom in", () => ZOOMS.find((value) => value > zoom) ?? most));
}

/**
 * The button that rotates a scan and the boxes of its words clockwise.
 * @param {any} answer @param {(changes: any) => void} present takes the members of the answer that change
 */
export function rotationControl({ width, height, rotation, words }, present) {
  const rotated = (/** @type {number[]} */ [left, top, right, bottom]) => [height - bottom, left, height - top, right];
  const onclick = () => present({
    width: height, height: width, rotation: (rotation + 90) % 360,
    words: words && words.map((/** @type {any} */ word) => ({ ...word, box: rotated(word.box) })),
  });
  return h("button", { type: "button", "data-key": "r", "aria-label": "Rotate", title: "Rotate (r)", onclick }, "↻");
}

/** @param {any} place @param {string} sign @param {string} title @param {string} key */
const link = (place, sign, title, key) => (place
  ? h("a", { href: address("./page", place), "aria-label": title, title, "data-key": key }, sign)
  : h("span.end", { "aria-hidden": "true" }, sign));

/**
 * The way to any other page of the file.
 * @param {any} answer @param {string} word stays marked on the other pages
 */
export function pageControls(answer, word) {
  if (!answer.previous && !answer.next) return null;
  const to = (/** @type {any} */ place) => place && { ...place, word };
  return h("form.pages", { action: "./page", "aria-label": "Pages of the file" },
    link(to(answer.previous), "‹", "Previous page", "PageUp"),
    h("input", { type: "hidden", name: "job", value: answer.job.job }),
    word && h("input", { type: "hidden", name: "word", value: word }),
    h("label", {}, "Page ", h("input", { type: "number", name: "file_page", min: 1, max: answer.page_count, value: answer.page, required: true })),
    answer.page_count !== null && ` of ${answer.page_count}`,
    link(to(answer.next), "›", "Next page", "PageDown"));
}

/**
 * The way through the search hits, or the review, that this page was opened from.
 * @param {any} answer
 */
export function listControls(answer) {
  const { index, total, before, behind, noun } = neighbours(answer.job.job, answer.page);
  if (index < 0) return null;
  return h("span.steps", {}, link(before, "←", `Previous ${noun}`, "p"), ` ${noun} ${index + 1} of ${total} `,
    link(behind, "→", `Next ${noun}`, "n"));
}

/** Makes each control with a `data-key` respond to that key. The arrows follow the list if there is one, else the file. */
export function listenToKeys() {
  document.onkeydown = (event) => {
    const field = /** @type {Element} */ (event.target).closest("input, select");
    const isSlider = field instanceof HTMLInputElement && field.type === "range";
    if ((field && !isSlider) || event.ctrlKey || event.metaKey || event.altKey) return;
    const [ArrowLeft, ArrowRight] = document.querySelector(".steps") ? ["p", "n"] : ["PageUp", "PageDown"];
    /** @type {Record<string, string>} */
    const aliases = isSlider ? { "=": "+" } : { "=": "+", ArrowLeft, ArrowRight };
    const control = document.querySelector(`[data-key="${CSS.escape(aliases[event.key] ?? event.key)}"]`);
    if (!(control instanceof HTMLElement)) return;
    event.preventDefault();
    control.click();
  };
}
