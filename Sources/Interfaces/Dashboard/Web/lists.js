// @ts-check
// Pages that hold a text, and the way through any list of pages.

import { address, cells, code, count, h, name, printable, section, show, sourceName } from "./dom.js";
import { ask } from "./ask.js";

/** Pages that a search shows when more of them are wanted. */
const MOST = 500;
/** The list through which a page leads on, in this tab. */
const LIST = "places";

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
  const limit = Number(questions.get("limit") ?? 100);
  const answer = await ask("search", { q, batch, limit, partial: "true" });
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
      h("a", { href: address("./page", { job: hit.job, page: hit.page, word: wordOf(hit) }) }, thumbnail(hit), name(sourceName(hit.source))),
      hit.pages > 1 && h("span.quiet", {}, ` page ${hit.page} of ${hit.pages}`),
      !hit.exact && h("span.quiet.near", {}, " · near match"),
      snippet(hit.snippet)))),
    isCut && h("p", {}, limit < MOST ? h("a", { href: address("./search", { q, batch, limit: MOST }) }, "Show more")
      : code("More pages match. Narrow the search, or use `node search --limit 10000`.")),
    h("p.quiet", {}, "This searches the text. Add ~ after a word to allow for OCR errors. ",
      h("a", { href: address("./files", { q, batch }) }, "Search file names instead"))));
}
