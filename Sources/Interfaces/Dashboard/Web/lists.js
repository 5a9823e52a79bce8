// @ts-check
// Pages that hold a text, and the way through any list of pages.

import { address, cells, code, count, h, name, printable, section, show, sourceName } from "./dom.js";
import { ask } from "./ask.js";

/** Pages that a search shows when more of them are wanted. */
const MOST = 500;
/** The list through which a page leads on, in this tab. */
const LIST = "places";
/** The most pixels that a match takes in its strip. */
const [MATCH_WIDTH, MATCH_HEIGHT] = [220, 24];

/** @typedef {{job: string, page: number | null, word?: string}} Place */

/** @param {string} noun what one of them is called @param {Place[]} places */
export const keep = (noun, places) => sessionStorage.setItem(LIST, JSON.stringify({ noun, places }));

/**
 * Where the pages before and behind one lead.
 * @param {string} job
 * @param {number} page
 */
export function neighbours(job, page) {
  /** @type {{noun?: string, places?: Place[]}} */
  const { noun, places = [] } = JSON.parse(sessionStorage.getItem(LIST) ?? "{}");
  const index = places.findIndex((place) => place.job === job && (place.page ?? page) === page);
  return { noun, index, total: places.length, before: places[index - 1], behind: index < 0 ? undefined : places[index + 1] };
}

/**
 * A small picture of a page, which is fetched when it comes near the screen.
 * @param {Place} place
 */
export const thumbnail = ({ job, page }) => h("span.thumbnail", {}, h("img", {
  loading: "lazy", src: address("./api/thumbnail", { job, page }), alt: "",
  onerror: (/** @type {any} */ event) => event.target.replaceWith(h("span", { "aria-hidden": "true" }, "no image")),
}));

/**
 * The part of a scan around a match, upright, with the match outlined.
 * @param {{job: string, page: number, corners: number[]}} hit
 */
export function strip({ job, page, corners }, greatestWidth = MATCH_WIDTH, greatestHeight = MATCH_HEIGHT) {
  const outline = h("span.hit", { hidden: true });
  /** @param {{target: HTMLImageElement}} event */
  const onload = ({ target: image }) => {
    // A browser swaps the sides of a picture that has an orientation tag, unless its style says otherwise.
    const [x, y, rightX, rightY, bottomX, bottomY] = corners.map((share, index) => share * (index % 2 ? image.offsetHeight : image.offsetWidth));
    const [width, height] = [Math.hypot(rightX - x, rightY - y), Math.hypot(bottomX - x, bottomY - y)];
    const scale = Math.min(greatestWidth / width, greatestHeight / Math.max(height, 1));
    const [middleX, middleY] = [(rightX + bottomX) / 2, (rightY + bottomY) / 2];
    image.style.transform = `scale(${scale}) rotate(${-Math.atan2(rightY - y, rightX - x)}rad) translate(${-middleX}px, ${-middleY}px)`;
    Object.assign(outline.style, { width: `${width * scale}px`, height: `${height * scale}px` });
    outline.hidden = false;
  };
  return h("span.strip", {}, h("img", {
    loading: "lazy", decoding: "async", src: address("./api/picture", { job, page }), alt: "", onload,
    onerror: (/** @type {any} */ event) => event.target.replaceWith(h("span", { "aria-hidden": "true" }, "no image")),
  }), outline);
}

/**
 * The words around a match, or the matching rows of a table, which alone have tabs.
 * @param {{text: string, is_match: boolean}[]} parts
 */
function snippet(parts) {
  const marked = (/** @type {string} */ text, /** @type {boolean} */ isMatch) => (isMatch ? h("mark", {}, text) : text);
  if (!parts.some((part) => part.text.includes("\t"))) return h("p", { dir: "auto" }, parts.map((part) => marked(part.text, part.is_match)));
  /** @type {any[][][]} */
  const rows = [[[]]];
  for (const part of parts) {
    for (const piece of part.text.split(/([\t\n])/)) {
      const row = rows[rows.length - 1];
      if (piece === "\n") rows.push([[]]);
      else if (piece === "\t") row.push([]);
      else if (piece !== "") row[row.length - 1].push(marked(piece, part.is_match));
    }
  }
  return cells(rows);
}

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function search(main, questions) {
  const q = questions.get("q") ?? "";
  if (q === "") return show(main, h("p.quiet", {}, "Search for words, or for a \"phrase\". Add ~ after a word to allow for OCR errors: Isaac~"));
  document.title = `${printable(q)} · search`;
  show(main, h("p.quiet", {}, "Searching…"));
  const batch = questions.get("batch");
  const isName = questions.get("name") === "true" || null;
  const limit = Number(questions.get("limit") ?? 100);
  const answer = await ask("search", { q, batch, limit, partial: "true", name: isName });
  const { hits, has_more: isCut, incomplete_reason: doubt, suggestions } = answer;
  const near = hits.filter((/** @type {any} */ hit) => !hit.exact).length;
  const link = (/** @type {string} */ query, /** @type {string} */ label) => h("a", { href: address("./search", { q: query, batch }) }, name(label));
  const wordOf = (/** @type {any} */ hit) =>
    [...new Set(hit.snippet.flatMap((/** @type {any} */ part) => (part.is_match ? [part.text.replaceAll("\t", " ")] : [])))].join("\t");
  keep("hit", hits.map((/** @type {any} */ hit) => ({ job: hit.job, page: hit.page, word: wordOf(hit) })));
  const sum = hits.length === 0 ? "no matches" : `${isCut ? "the first " : ""}${count(hits.length)} ${hits.length === 1 ? "page" : "pages"}`;
  show(main, section("Search results", [sum, near > 0 && ` (${count(near)} near ${near === 1 ? "match" : "matches"})`, doubt !== "" && ", incomplete"],
    doubt !== "" && h("p.damaged", { role: "alert" }, code(doubt)),
    suggestions.length > 0 && h("p.suggestions", {}, "Did you mean ",
      suggestions.map((/** @type {string} */ word, /** @type {number} */ index) => [index > 0 && ", ", link(`"${word.replaceAll("\"", " ")}"`, word)]),
      "? To find all near matches, search for ", link(answer.suggested_query, answer.suggested_query), "."),
    h("ol.hits", {}, hits.map((/** @type {any} */ hit) => h("li", {},
      h("a", { href: address("./page", { job: hit.job, page: hit.page, word: wordOf(hit) }) }, hit.corners.length === 6 ? strip(hit) : thumbnail(hit),
        name(sourceName(hit.source))),
      hit.pages > 1 && h("span.quiet", {}, ` page ${hit.page} of ${hit.pages}`),
      hit.line !== null && h("span.quiet", {}, ` · line ${hit.line}`),
      !hit.exact && h("span.quiet.near", {}, " · near match", hit.probability !== null && `, ${count(100 * hit.probability)} %`),
      snippet(hit.snippet)))),
    isCut && h("p", {}, limit < MOST ? h("a", { href: address("./search", { q, batch, limit: MOST, name: isName }) }, "Show more")
      : code("More pages match. Narrow the search, or use `node search --limit 10000`.")),
    h("p.quiet", {}, "This searches the text. Add ~ after a word to allow for OCR errors, or tick Name for other spellings too. ",
      h("a", { href: address("./files", { q, batch }) }, "Search file names instead"))));
}
