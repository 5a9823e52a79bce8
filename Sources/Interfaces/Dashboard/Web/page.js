// @ts-check
// A page beside its text: pointing at a word in one marks it in the other.

import { address, cells, count, h, name, printable, show, sourceName } from "./dom.js";
import { ask, awaitOther, change, session } from "./ask.js";
import { button } from "./batch.js";
import { edit } from "./editor.js";
import { baseName, downloads } from "./files.js";
import { neighbours } from "./lists.js";
import { again, findGoodEnough, isGoodEnough } from "./review.js";
import { listControls, listenToKeys, pageControls, rotationControl, zoomControls } from "./viewer.js";

const LIMIT = "unsure-below";
/** Occurrences of a hit that are outlined on the scan. */
const OUTLINED = 200;
/** Counts the presentations, so that words which arrive late do not replace a newer one. */
let turn = 0;

/** @typedef {{text: string, confidence: number, box: number[], line: number, block: number}} Word */
/** @typedef {{start: number, end: number, index: number}} Place in a text, of the word with that index; -1: of a hit */

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function page(main, questions) {
  const answer = await ask("page", { job: questions.get("job"), page: questions.get("page"), file_page: questions.get("file_page") });
  if (questions.has("file_page")) {
    history.replaceState(null, "", address("./page", { job: answer.job.job, page: answer.page, word: questions.get("word") }));
  }
  const wanted = (questions.get("word") ?? "").toLowerCase().split("\t").map((match) => match.trim()).filter(Boolean);
  present(main, answer, wanted, (await session()).may_change);
}

/**
 * Shows a page, and shows it anew when a recognition that is awaited has changed it.
 * @param {HTMLElement} main @param {any} stored @param {string[]} wanted words and phrases to mark @param {boolean} mayChange
 * @param {any} [located] the words of a page whose batch stores none, or of a rotated page
 */
export function present(main, stored, wanted, mayChange, located) {
  const [answer, mine] = [{ ...stored, ...located }, ++turn];
  const watch = () => void awaitOther(() => ask("page", { job: answer.job.job, page: answer.page }), stored, (other) => {
    /** @type {HTMLElement} */ (document.getElementById("notice")).hidden = true;
    present(main, other, wanted, mayChange);
  });
  if (isAwaited(answer)) watch();
  document.title = printable(baseName(answer.job.source));
  main.className = "reader";
  /** @type {Word[]} */
  const words = answer.words ?? [];
  const mark = h("mark", { hidden: true });
  const share = (/** @type {number[]} */ [left, top, right, bottom]) => ({
    left: `${(100 * left) / answer.width}%`, top: `${(100 * top) / answer.height}%`,
    width: `${(100 * (right - left)) / answer.width}%`, height: `${(100 * (bottom - top)) / answer.height}%`,
  });
  const hits = wordsOfHits(words, wanted);
  const sheet = h("div.sheet", { style: { aspectRatio: `${answer.width || 3} / ${answer.height || 4}` } },
    picture(answer), hits.map((index) => h("span.hit", { style: share(words[index].box) })), mark);
  const found = hits[0] ?? -1;
  const text = h("div.text", {}, blocks(answer, places(answer, words, wanted, found), words));
  /** @type {Element[]} */
  const marked = [...text.querySelectorAll("[data-word]")];
  const keys = wordKeys((index) => {
    point(index);
    for (const place of [mark, text.querySelector("span.here")]) place?.scrollIntoView({ block: "nearest", inline: "nearest" });
  });
  let pointed = -1;
  /** @param {number} index of the word; -1: none */
  const point = (index) => {
    if (index === pointed) return;
    pointed = index;
    for (const span of marked) span.classList.toggle("here", Number(span.getAttribute("data-word")) === index);
    mark.hidden = index < 0;
    if (index < 0) return;
    stand(keys, words, index);
    Object.assign(mark.style, share(words[index].box));
  };
  // A finger points by touching. What is marked on the other side comes into sight there.
  text.onpointermove = text.onpointerdown = (/** @type {PointerEvent} */ event) => {
    const span = /** @type {Element} */ (event.target).closest("[data-word]");
    point(span ? Number(span.getAttribute("data-word")) : -1);
    if (span) mark.scrollIntoView({ block: "nearest", inline: "nearest" });
  };
  sheet.onpointermove = sheet.onpointerdown = (/** @type {PointerEvent} */ event) => {
    const area = sheet.getBoundingClientRect();
    const x = ((event.clientX - area.left) / area.width) * answer.width;
    const y = ((event.clientY - area.top) / area.height) * answer.height;
    point(words.findIndex(({ box }) => x >= box[0] && x < box[2] && y >= box[1] && y < box[3]));
    text.querySelector("span.here")?.scrollIntoView({ block: "nearest" });
  };
  if (words.length > 0) stand(keys, words, 0);
  const pane = h("figure", {}, sheet);
  const rotation = rotationControl(answer, (changes) => present(main, stored, wanted, mayChange, { ...located, ...changes }));
  const controls = h("div.controls", {}, zoomControls(pane, sheet), rotation, pageControls(answer, wanted.join("\t")),
    listControls(answer));
  const reload = async () => present(main, await ask("page", { job: answer.job.job, page: answer.page }), wanted, mayChange);
  const correct = () => edit(text, { job: answer.job.job, page: answer.page }, words[pointed]?.text ?? "", reload)
    .catch((error) => text.prepend(h("p.quiet", { role: "alert" }, name(error.message))));
  listenToKeys();
  show(main);
  main.append(h("div.scan", {}, controls, pane), h("article", {}, h("h2", {}, name(sourceName(answer.job.source))),
    tools(answer, words, marked, mayChange ? (what) => change(what).finally(watch) : null, correct),
    notes(answer), located?.words && wanted.length > 0 && found < 0 && h("p.quiet", {}, "The hit was not found on the scan."),
    answer.words === null && answer.outcome === "done" && !answer.is_elsewhere
      && locator(answer, wanted.length > 0, (other) => mine === turn && present(main, stored, wanted, mayChange, other)),
    words.length > 0 && keys, text));
  new ResizeObserver(() => fit(text)).observe(text.parentElement);
  if (found >= 0) {
    point(found);
    mark.scrollIntoView({ block: "center", inline: "center" });
  }
  text.querySelector(".here")?.scrollIntoView({ block: "center", inline: "nearest" });
}

/**
 * Has the node find the words of a page whose batch stores none, and says how that goes.
 * @param {any} answer @param {boolean} isWanted at once; else there is a button @param {(located: any) => void} onFound
 */
function locator(answer, isWanted, onFound) {
  const status = h("p.quiet.locator", { role: "status" });
  const offer = () => h("button", { type: "button", onclick: locate }, "Locate words");
  const locate = async () => {
    show(status, "Locating the words on the scan…");
    const located = await ask("words", { job: answer.job.job, page: answer.page }).catch((error) => error);
    if (located instanceof Error) show(status, name(located.message), " ", offer()); else onFound(located);
  };
  if (isWanted) locate(); else show(status, "This result has no word coordinates. ", offer());
  return status;
}

/** Whether the words are those of the text, and not of another reading. @param {any} answer */
const hasOwnWords = (answer) => answer.reader === null && answer.has_same_text !== false;

/** @param {any} answer */
const isAwaited = (answer) => answer.outcome === "pending" || answer.outcome === "running";

/**
 * Leads from word to word by the arrow keys: a slider that is not seen, since the word itself is marked.
 * @param {(index: number) => void} point
 * @returns {HTMLInputElement}
 */
function wordKeys(point) {
  const lead = () => point(Number(keys.value));
  /** @type {HTMLInputElement} */
  const keys = h("input.hidden.words", { type: "range", min: 0, "aria-label": "Word", oninput: lead, onfocus: lead });
  return keys;
}

/**
 * Has the slider stand at a word, and screen readers say which it is.
 * @param {HTMLInputElement} keys @param {Word[]} words @param {number} index
 */
function stand(keys, words, index) {
  keys.max = String(words.length - 1);
  keys.value = String(index);
  keys.setAttribute("aria-valuetext", `${printable(words[index].text)}, confidence ${Math.round(words[index].confidence)} %`);
}

/**
 * Where the words that were searched for stand in a text: as whole words, or else anywhere, as in scripts without spaces.
 * @param {string} text @param {string[]} wanted
 * @returns {Place[]}
 */
function hitsIn(text, wanted) {
  const escaped = (/** @type {string} */ part) => part.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  const hits = wanted.map((phrase) => phrase.split(/\s+/)).flatMap((parts) => {
    const whole = `(?<![\\p{L}\\p{N}])${parts.map(escaped).join("\\s+")}(?![\\p{L}\\p{N}])`;
    const matches = [whole, [...parts.join("")].map(escaped).join("\\s*")].map((pattern) => [...text.matchAll(new RegExp(pattern, "giu"))]);
    return matches.find((some) => some.length > 0) ?? [];
  }).map((hit) => ({ start: hit.index, end: hit.index + hit[0].length, index: -1 })).sort((a, b) => a.start - b.start);
  return hits.filter((hit, at) => at === 0 || hits[at - 1].end <= hit.start).slice(0, OUTLINED);
}

/**
 * The indices of the words that belong to a hit.
 * @param {Word[]} words @param {string[]} wanted
 */
function wordsOfHits(words, wanted) {
  const text = words.map((word) => word.text).join(" ");
  const hits = hitsIn(text, wanted);
  return ownPlaces(text, words).filter(({ start, end }) => hits.some((hit) => start < hit.end && end > hit.start)).map(({ index }) => index);
}

/**
 * Makes letters so small that lines end where they end on the page, if they can be read so.
 * @param {HTMLElement} text
 */
function fit(text) {
  const [least, most] = [12, 17];
  Object.assign(text.style, { fontSize: `${most}px`, whiteSpace: "pre" });
  const widest = Math.max(text.scrollWidth, ...[...text.children].map((block) => block.scrollWidth));
  const size = Math.floor((10 * most * text.clientWidth) / widest) / 10;
  Object.assign(text.style, { fontSize: `${Math.max(least, size)}px`, whiteSpace: "" });
}

/** @param {any} answer */
function picture(answer) {
  // A page that was straightened has grown by its corners.
  const [cos, sin] = [Math.cos, Math.sin].map((of) => Math.abs(of((answer.skew * Math.PI) / 180)));
  const share = (/** @type {number} */ side, /** @type {number} */ other) =>
    side > 0 ? `${(100 * (side * cos - other * sin)) / (cos * cos - sin * sin) / side}` : "100";
  const [width, height] = [`${share(answer.width, answer.height)}cqw`, `${share(answer.height, answer.width)}cqh`];
  // The image is shown as the file has it, and turned as its text was: a browser's own turning would come on top.
  const isAside = answer.rotation % 180 !== 0;
  const image = h("img", {
    src: address("./api/picture", { job: answer.job.job, page: answer.page }), alt: `Scan of ${answer.job.source}`,
    draggable: "false",
    style: {
      width: isAside ? height : width, height: isAside ? width : height,
      transform: `translate(-50%, -50%) rotate(${answer.rotation + answer.skew}deg)`,
    },
  });
  image.onerror = async () => {
    const reason = await ask("picture", { job: answer.job.job, page: answer.page }).catch((error) => error.message);
    image.replaceWith(h("p.absent", {}, typeof reason === "string" ? reason : "The image cannot be shown."));
  };
  return image;
}

/**
 * Where Tesseract's words stand in its own text: in their order. One that does not is left out.
 * @param {string} text @param {Word[]} words
 * @returns {Place[]}
 */
function ownPlaces(text, words) {
  let end = 0;
  return words.flatMap((word, index) => {
    const start = word.text === "" ? -1 : text.indexOf(word.text, end);
    if (start < 0) return [];
    end = start + word.text.length;
    return [{ start, end, index }];
  });
}

/**
 * Where they stand in a reader's text. Only of a word that both have read equally often is it known which is which.
 * @param {string} text @param {Word[]} words
 * @returns {Place[]}
 */
function sharedPlaces(text, words) {
  /** @type {Map<string, {indices: number[], starts: number[]}>} */
  const seen = new Map(words.map((word) => [word.text, { indices: [], starts: [] }]));
  for (const [index, word] of words.entries()) seen.get(word.text)?.indices.push(index);
  for (const match of text.matchAll(/\S+/g)) seen.get(match[0])?.starts.push(match.index);
  return [...seen].flatMap(([word, { indices, starts }]) => indices.length !== starts.length ? []
    : starts.map((start, step) => ({ start, end: start + word.length, index: indices[step] })));
}

/**
 * Where the words stand in the text, in its order. What was searched for is marked where no such word stands for it.
 * @param {any} answer @param {Word[]} words @param {string[]} wanted @param {number} found index of the word; -1: none
 * @returns {Place[]}
 */
function places(answer, words, wanted, found) {
  let all = (hasOwnWords(answer) ? ownPlaces : sharedPlaces)(answer.text, words);
  const hit = all.some((place) => place.index === found) ? null : hitsIn(answer.text, wanted)[0];
  if (hit) all = [hit, ...all.filter(({ start, end }) => end <= hit.start || start >= hit.end)];
  return all.sort((one, other) => one.start - other.start);
}

/**
 * The text as its tables and the lines between them, with its words in elements of their own.
 * @param {any} answer @param {Place[]} all @param {Word[]} words
 */
function blocks(answer, all, words) {
  const { text, tables } = answer;
  let [shown, next] = [0, 0];
  /** The next characters of the text, without the tab or line break behind them. @param {string} piece */
  const take = (piece) => {
    const limit = shown + piece.length;
    const parts = [];
    for (; next < all.length && all[next].start < limit; next++) {
      const { start, end, index } = all[next];
      const word = text.slice(Math.max(start, shown), Math.min(end, limit));
      parts.push(text.slice(shown, start), index < 0 ? h("mark.here", {}, word)
        : h("span", { "data-word": index, title: hasOwnWords(answer) && `${Math.round(words[index].confidence)} %` }, word));
      shown = Math.min(end, limit);
      // A phrase can continue in the next cell.
      if (end > limit) break;
    }
    parts.push(text.slice(shown, limit));
    shown = limit + 1;
    return parts;
  };
  /** @type {string[]} */
  const lines = text.split("\n");
  const prose = (/** @type {string[]} */ some) => some.length > 0 && h("pre", { dir: "auto" }, take(some.join("\n")));
  const made = [];
  let line = 0;
  for (const { first_line: first, row_count: rows } of tables) {
    made.push(prose(lines.slice(line, first)), cells(lines.slice(first, first + rows).map((row) => row.split("\t").map(take))));
    line = first + rows;
  }
  return [...made, prose(lines.slice(line))];
}

/**
 * @param {any} answer @param {Word[]} words @param {Element[]} marked
 * @param {typeof change | null} send null where the visitor may change nothing @param {() => void} correct opens the editor
 */
function tools(answer, words, marked, send, correct) {
  const unsure = h("span");
  const color = (/** @type {number} */ limit) => {
    for (const span of marked) {
      span.classList.toggle("unsure", words[Number(span.getAttribute("data-word"))].confidence < limit);
    }
    const below = words.filter((word) => word.confidence < limit).length;
    unsure.textContent = `${count(below)} ${below === 1 ? "word" : "words"} below ${limit} %`;
    localStorage.setItem(LIMIT, String(limit));
  };
  const limit = Number(localStorage.getItem(LIMIT) ?? 80);
  const slider = h("input", {
    type: "range", min: 0, max: 100, value: limit, "aria-label": "Mark words below this confidence",
    oninput: () => color(Number(slider.value)),
  });
  // Tesseract's doubts say nothing about a reader's text.
  const hasDoubts = words.length > 0 && hasOwnWords(answer);
  if (hasDoubts) color(limit);
  const sure = answer.confidence === null ? "" : ` · confidence ${Math.round(answer.confidence)} %`;
  return h("div.tools", {}, h("span", {}, answer.language, answer.reader !== null && [" · read by ", name(answer.reader)], sure),
    hasDoubts && [unsure, slider],
    send && answer.outcome === "failed" && button("Retry", () => send({ kind: "retry", job: answer.job.job })),
    send && isAwaited(answer) && button("Cancel file", () => send({ kind: "cancel", file: answer.job.job })),
    send && answer.outcome === "done" && h("button", { type: "button", "data-key": "e", title: "E", onclick: correct }, "Correct"),
    answer.outcome === "done" && goodEnough(answer), answer.outcome === "done" && downloads(answer.job),
    send && answer.outcome === "done" && again("Reprocess…", { job: answer.job.job }, send));
}

/** @param {any} answer */
function goodEnough(answer) {
  const seen = { job: answer.job.job, page: answer.page };
  if (isGoodEnough(seen)) return h("span", { title: "Saved in this browser only." }, "✓ accepted");
  const { behind } = neighbours(seen.job, seen.page);
  return h("button", {
    type: "button", "data-key": "g", title: "G",
    onclick: () => {
      findGoodEnough(seen);
      location.assign(behind ? address("./page", behind) : "./review");
    },
  }, "Accept");
}

/** @param {any} answer */
function notes(answer) {
  const { reason, detail } = answer.job;
  const lines = [
    reason && `${reason.replaceAll("-", " ")}: ${detail ?? ""}`,
    answer.damage && `Damaged: ${answer.damage}`,
    answer.is_elsewhere && "The text is in the batch's sink and no longer stored in the cluster.",
    isAwaited(answer) && "Not processed yet.",
    answer.outcome === "cancelled" && "Cancelled.",
    answer.has_unread_ink && "Large areas of this page were not recognised. Reprocess it at a higher quality, or try a fallback engine.",
    answer.reader !== null && answer.words !== null && "Highlights on the image may be approximate, because a fallback engine read this page.",
    answer.reader === null && answer.has_same_text === false
      && "The page was read again to locate its words. Only words that match the stored text can be highlighted on the image.",
  ];
  return lines.filter(Boolean).map((line) => h("p.quiet", {}, line));
}
