// @ts-check
// Elements from values, and figures as people read them. Whatever comes from outside becomes text, never markup.

const SVG = "http://www.w3.org/2000/svg";
const HANDLERS = /** @type {const} */ (["onclick", "oninput", "onchange", "onsubmit", "onpointermove", "onpointerleave"]);

/**
 * Makes an element. A function becomes a handler, an object under `style` a style; null and false leave an attribute out.
 * @param {string} tag "div", or "div.class"; those of drawings begin with "svg:".
 * @param {Record<string, any>} [attributes]
 * @param {...any} children texts, numbers, elements, lists of them; null and false are left out.
 * @returns {any}
 */
export function h(tag, attributes = {}, ...children) {
  const [name, ...classes] = tag.split(".");
  const element = name.startsWith("svg:")
    ? document.createElementNS(SVG, name.slice(4)) : document.createElement(name);
  if (classes.length > 0) element.setAttribute("class", classes.join(" "));
  for (const [key, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    // The pages' policy forbids styles in attributes, not these.
    if (key === "style") Object.assign(/** @type {any} */ (element).style, value);
    else if (typeof value === "function") /** @type {any} */ (element)[key] = value;
    else element.setAttribute(key, value === true ? "" : String(value));
  }
  for (const child of children.flat(Infinity)) {
    if (child !== null && child !== undefined && child !== false) element.append(child);
  }
  return element;
}

/**
 * A table of a page. It scrolls sideways if it is too wide, also by the keyboard.
 * @param {any[][]} rows the children of each cell
 */
export const cells = (rows) => h("div.cells", { tabindex: 0, role: "group", "aria-label": "Table" },
  h("table", { dir: "auto" }, h("tbody", {}, rows.map((row) => h("tr", {}, row.map((cell) => h("td", {}, cell)))))));

/**
 * A text in which commands stand between backticks, as they have to be typed on the node's machine.
 * @param {string} text
 */
export const code = (text) => printable(text).split("`").map((part, index) =>
  index % 2 ? h("code", {}, part.replace(/^node (?=[a-z])/, `${document.documentElement.dataset.program} `)) : part);

/**
 * Shows these children in an element. What looks the same stays the same, and with it the focus, what is selected and what
 * is unfolded.
 * @param {Element} parent
 * @param {...any} children
 */
export function show(parent, ...children) {
  const fresh = document.createElement("div");
  for (const child of children.flat(Infinity)) if (child) fresh.append(child);
  morphChildren(parent, fresh);
}

/** @param {Node} old @param {Node} fresh */
function morphChildren(old, fresh) {
  const wanted = [...fresh.childNodes];
  for (const [index, child] of wanted.entries()) {
    const present = old.childNodes[index];
    if (present) morph(present, child); else old.appendChild(child);
  }
  while (old.childNodes.length > wanted.length) old.lastChild?.remove();
}

/** @param {any} old @param {any} fresh */
function morph(old, fresh) {
  if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== fresh.data) old.data = fresh.data;
    return;
  }
  for (const { name } of [...old.attributes]) {
    if (name !== "open" && name !== "style" && !fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (name !== "style" && old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  if (old.style.cssText !== fresh.style.cssText) old.style.cssText = fresh.style.cssText;
  for (const handler of HANDLERS) old[handler] = fresh[handler];
  morphChildren(old, fresh);
}

/**
 * A name that others chose: on one line, in its own direction, without characters that would change what stands around it.
 * @param {string} text
 */
export function name(text) {
  return h("bdi", {}, printable(text));
}

/**
 * A source as its user knows it: an upload lacks the folder and the digest that the node has added.
 * @param {string} source
 */
export const sourceName = (source) => source.replace(/^\/uploads\/(.+)\.[89ab][0-9a-f]{15}(\.[^./]*|)$/, "$1$2");

/** @param {string} text */
export function printable(text) {
  return text.replace(/[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu, "\ufffd");
}

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const tenths = new Intl.NumberFormat("en", { minimumFractionDigits: 1, maximumFractionDigits: 1 });
const dollars = new Intl.NumberFormat("en", { style: "currency", currency: "USD" });

/** @param {number | null} value */
export const count = (value) => (value === null ? "–" : whole.format(value));
/** @param {number | null} value */
export const rate = (value) => (value === null ? "–" : value >= 100 ? whole.format(value) : tenths.format(value));
/** @param {number | null} value */
export const money = (value) => (value === null ? "–" : dollars.format(value));

/** @param {number | null} seconds */
export function duration(seconds) {
  if (seconds === null) return "–";
  const minutes = Math.round(seconds / 60);
  if (seconds < 60) return `${Math.round(seconds)} s`;
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return `${hours} h ${minutes % 60} min`;
  return `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/**
 * The time on the clock so many seconds from now: "17:40", "tomorrow, 17:40", "Fri 2 Jan, 17:40".
 * @param {number} seconds
 */
export function clock(seconds) {
  const then = new Date(Date.now() + seconds * 1000);
  const time = then.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
  const days = Math.round((new Date(then).setHours(0, 0, 0, 0) - new Date().setHours(0, 0, 0, 0)) / 86_400_000);
  if (days === 0) return time;
  if (days === 1) return `tomorrow, ${time}`;
  return `${then.toLocaleDateString("en-GB", { weekday: "short", day: "numeric", month: "short" })}, ${time}`;
}

/**
 * A count with its noun, the count in bold.
 * @param {number | null} value @param {string} noun singular @param {string} [rest]
 */
export const counted = (value, noun, rest = "") => h("span", {}, h("b", {}, count(value)), ` ${noun}${value === 1 ? "" : "s"}${rest}`);

/**
 * A bar of what is done, failed and running.
 * @param {any} jobs
 * @returns {any}
 */
export function bar(jobs) {
  const part = (/** @type {number} */ value) => ({ width: `${jobs.total ? (100 * value) / jobs.total : 0}%` });
  return h("div.bar", { role: "img", "aria-label": `${percent(jobs)} % finished` },
    h("i.done", { style: part(jobs.done) }), h("i.fail", { style: part(jobs.failed + jobs.cancelled) }),
    h("i.busy", { style: part(jobs.running) }));
}

/**
 * Finished jobs of all, in per cent, as `node status` counts them: failed and cancelled ones too. 100 only when it is so.
 * @param {any} jobs
 */
export function percent(jobs) {
  if (!jobs.total) return "0";
  const finished = jobs.done + jobs.failed + jobs.cancelled;
  return finished === jobs.total ? "100" : (Math.floor((1000 * finished) / jobs.total) / 10).toFixed(1);
}

/**
 * The same for a tab's title, where nothing else tells that 100 % is not all well.
 * @param {any} jobs @param {boolean} isComplete
 */
export function shortProgress(jobs, isComplete) {
  if (!isComplete && jobs.pending + jobs.running === 0) return "Incomplete";
  const problems = ["failed", "cancelled"].filter((state) => jobs[state] > 0).map((state) => `${count(jobs[state])} ${state}`);
  return [`${percent(jobs)} %`, ...problems].join(", ");
}

/**
 * An address with questions.
 * @param {string} path
 * @param {Record<string, any>} questions
 */
export function address(path, questions) {
  const parts = Object.entries(questions).filter(([, value]) => value !== null && value !== undefined && value !== "")
    .map(([key, value]) => `${key}=${encodeURIComponent(value)}`);
  return parts.length > 0 ? `${path}?${parts.join("&")}` : path;
}

/**
 * A section with its heading.
 * @param {string} title
 * @param {any} note
 * @param {...any} children
 */
export function section(title, note, ...children) {
  return h("section", {}, h("header", {}, h("h2", {}, title), note && h("span.quiet", {}, note)), children);
}
