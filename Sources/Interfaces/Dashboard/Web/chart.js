// @ts-check
// Axes around a drawing. The drawing stretches with the window, so its labels are text beside it, not part of it.

import { h } from "./dom.js";

/** @typedef {{at: number, label: string}} Tick `at` is a share of the axis, from the left or the bottom. */

/**
 * A drawing with a value axis on its left, grid lines, and an axis below it.
 * @param {Element} drawing @param {Tick[]} across @param {Tick[]} up @param {string} caption
 */
export function chart(drawing, across, up, caption) {
  const share = (/** @type {Tick} */ tick) => `${100 * tick.at}%`;
  return h("figure.chart", {},
    h("div.up", { "aria-hidden": "true" }, up.map((tick) => h("span", { style: { bottom: share(tick) } }, tick.label))),
    h("div.plot", {}, up.map((tick) => h("i", { style: { bottom: share(tick) } })), drawing),
    h("div.across", { "aria-hidden": "true" }, across.map((tick) => h("span", { style: { left: share(tick) } }, tick.label))),
    h("figcaption", {}, caption));
}

/**
 * Round values from 0 to at least `most`, in at most four steps.
 * @param {number} most more than 0
 */
export function roundValues(most) {
  const power = 10 ** Math.floor(Math.log10(most / 4));
  const step = power * ([1, 2, 5].find((factor) => 4 * factor * power >= most) ?? 10);
  return Array.from({ length: Math.ceil(most / step) + 1 }, (_, index) => Number((index * step).toPrecision(2)));
}

/** Minutes between two labels of a time axis. */
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 180];

/**
 * Round times of the local clock between two moments, six at most in a day.
 * @param {number} first seconds since 1970 @param {number} last
 * @returns {Tick[]}
 */
export function timeTicks(first, last) {
  const span = Math.max(1, last - first);
  const step = 60 * (TIME_STEPS.find((minutes) => span / (60 * minutes) <= 5) ?? 360);
  const zone = 60 * new Date(first * 1000).getTimezoneOffset();
  const ticks = [];
  for (let time = Math.ceil((first - zone) / step) * step + zone; time <= last; time += step) {
    const label = new Date(time * 1000).toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
    ticks.push({ at: (time - first) / span, label });
  }
  return ticks;
}
