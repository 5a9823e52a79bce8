// @ts-check
// Pages from the least accurate up: what is good enough, and what is to be read again.

import { address, count, h, name, printable, section, show, sourceName } from "./dom.js";
import { ask, change, session } from "./ask.js";
import { button } from "./batch.js";
import { chart } from "./chart.js";
import { keep, thumbnail } from "./lists.js";

/** What somebody has found good enough, in this browser. */
const ENOUGH = "good-enough";
const ENOUGH_COUNT = 5_000;
/** Files that the review shows at a time. */
const PART = 200;

/** @typedef {{job: string, page: number | null}} Seen */

/** @param {Seen} seen */
const mark = ({ job, page }) => `${job}:${page ?? 1}`;

/** @returns {string[]} */
const enough = () => JSON.parse(localStorage.getItem(ENOUGH) ?? "[]");

/** @param {Seen} seen */
export function isGoodEnough(seen) {
  return enough().includes(mark(seen));
}

/** @param {Seen} seen */
export function findGoodEnough(seen) {
  localStorage.setItem(ENOUGH, JSON.stringify([...new Set([...enough(), mark(seen)])].slice(-ENOUGH_COUNT)));
}

/**
 * Some of the least certain pages: the answer, a row for each page, and those rows that are left to look at.
 * @param {Record<string, any>} selection the batch and the threshold @param {number} offset @param {Set<string>} found good enough
 * @returns {Promise<[any, any[], any[]]>}
 */
async function part(selection, offset, found) {
  const answer = await ask("review", { ...selection, offset, limit: PART });
  const rows = answer.jobs.flatMap((/** @type {any} */ job) => job.reviewed.map((/** @type {any} */ one) =>
    ({ ...one, job: job.job, page: job.poor_pages.length > 0 ? one.page : job.page, source: job.source, batch: job.batch })));
  return [answer, rows, rows.filter((/** @type {any} */ row) => !found.has(mark(row)))];
}

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function review(main, questions) {
  const batch = questions.get("batch");
  // `below` selects by confidence instead.
  const key = questions.has("below") ? "below" : "accuracy";
  const measure = key === "below" ? "confidence" : "estimated accuracy";
  const below = Number(questions.get(key) ?? 90);
  const selection = { batch, [key]: below };
  document.title = "Review";
  const mayChange = (await session()).may_change;
  const levels = await qualities();
  const found = new Set(enough());
  let offset = Number(questions.get("offset") ?? 0);
  let [answer, rows, left] = await part(selection, offset, found);
  // Whoever has found all of these good enough wants to see the next ones.
  while (left.length === 0 && answer.more_count > 0 && answer.jobs.length > 0) {
    offset += PART;
    [answer, rows, left] = await part(selection, offset, found);
  }
  keep("item", left.map((/** @type {any} */ row) => ({ job: row.job, page: row.page })));

  const sum = h("span", { role: "status" });
  const figure = h("div");
  const tell = (/** @type {number} */ limit) => {
    const poor = total(answer.confidences.slice(0, limit));
    sum.textContent = `Jobs with a page below ${limit} %: ${count(poor)} of ${count(total(answer.confidences))}`;
    show(figure, distribution(answer.confidences, limit, measure));
  };
  const slider = h("input", {
    type: "range", name: key, min: 1, max: 100, value: below, "aria-label": `Show pages below this ${measure}`,
    oninput: () => tell(Number(slider.value)), onchange: () => slider.form.requestSubmit(),
  });
  tell(below);
  const hidden = rows.length - left.length;
  const note = left.length === 0 ? "Nothing left to review." : `Lowest ${measure} first. Press G to accept a page and open the next. Saved in this browser only.`;
  show(main);
  main.append(
    section(batch === null ? "Review" : `Review of ${printable(batch)}`, null, figure,
      h("form.limit", { action: "./review" }, batch !== null && h("input", { type: "hidden", name: "batch", value: batch }),
        slider, sum),
      mayChange && again(`Reprocess jobs below ${below} %…`, { batch, below, by_accuracy: key !== "below" })),
    section("Pages", note, table(left, levels), h("p.quiet", {},
      answer.more_count > 0 && [`${count(answer.more_count)} more below ${below} %. `,
        h("a", { href: address("./review", { ...selection, offset: offset + PART }) }, "Show more"), " "],
      hidden > 0 && [`${count(hidden)} accepted in this browser. `, h("button", {
        type: "button", onclick: () => { localStorage.removeItem(ENOUGH); location.reload(); },
      }, "Show them")])));
}

/** @param {number[]} counts */
const total = (counts) => counts.reduce((sum, value) => sum + value, 0);

/** The quality levels whose models are installed; all if the node cannot tell. @returns {Promise<string[]>} */
const qualities = () => ask("upload-options").then((options) => options.qualities, () => ["better", "best"]);

/** @param {any[]} rows @param {string[]} levels */
function table(rows, levels) {
  if (rows.length === 0) return null;
  return h("table", {},
    h("thead", {}, h("tr", {}, h("th.number.narrow", { title: "Estimated share of words that are right" }, "Right"), h("th", {}, "Page"), h("th.optional", {}, "Batch"))),
    h("tbody", {}, rows.map((row) => h("tr", {},
      h("td.number", {}, `${row.accuracy} %`),
      h("td", {}, h("a", { href: address("./page", { job: row.job, page: row.page }) }, thumbnail(row), name(sourceName(row.source))),
        row.page > 1 && h("span.quiet", {}, ` page ${row.page}`),
        h("span.damaged", {}, ` · ${row.reason}`),
        row.advice && (!row.advice.startsWith("--quality") || levels.includes(row.advice.split(" ")[1]))
          && h("span.quiet", {}, " · try ", h("code", {}, row.advice))),
      h("td.quiet.optional", {}, name(row.batch))))));
}

/**
 * How many jobs there are at each confidence or accuracy of their worst page.
 * @param {number[]} counts from 0 to 1 %, from 1 to 2 %, …
 * @param {number} limit those below it stand out
 */
export function distribution(counts, limit, measure = "confidence") {
  if (total(counts) === 0) return null;
  // Few poor ones among many good ones would not be seen.
  const most = Math.max(...counts);
  const height = (/** @type {number} */ value) => Math.sqrt(value / most);
  const label = `Jobs with a page below ${limit} %: ${count(total(counts.slice(0, limit)))} of ${count(total(counts))}`;
  const drawing = h("svg:svg.spread", { viewBox: "0 0 100 1", preserveAspectRatio: "none", role: "img", "aria-label": label },
    counts.map((value, step) => value > 0 && h(step < limit ? "svg:rect.poor" : "svg:rect", {
      x: step + 0.1, width: 0.8, y: 1 - height(value), height: height(value),
    })));
  return chart(drawing, [0, 20, 40, 60, 80, 100].map((value) => ({ at: value / 100, label: `${value} %` })),
    [...new Set([0, Math.round(most / 4), most])].map((value) => ({ at: height(value), label: count(value) })),
    `Jobs by the ${measure} of their worst page (square-root scale)`);
}

/**
 * Asks how pages are to be read, and has them recognised again.
 * @param {string} label
 * @param {Record<string, any>} what of the change
 * @param {(change: Record<string, any>) => Promise<string>} send
 */
export function again(label, what, send = change) {
  const language = h("input", { name: "language", placeholder: "unchanged", size: 10, autocomplete: "off", spellcheck: "false" });
  const models = h("select", { name: "models" }, h("option", { value: "" }, "unchanged"),
    h("option", { value: "best" }, "better, slower"), h("option", { value: "fast" }, "fast"));
  const quality = h("select", { name: "quality" }, h("option", { value: "" }, "unchanged"));
  qualities().then((levels) => quality.append(...levels.filter((level) => level !== "plain").map((level) => h("option", { value: level }, level))));
  return h("details.again", {}, h("summary", {}, label), h("div.tools", {},
    h("label", {}, "Language ", language), h("label", {}, "Models ", models),
    h("label", { title: "All these levels rotate pages, clean them up and recognise tables" }, "Quality ", quality),
    button("Reprocess", () => {
      const reading = { language: language.value.trim(), models: models.value, quality: quality.value };
      if (!Object.values(reading).some(Boolean)) return "Change at least one option.";
      return send({ kind: "redo", ...what, ...reading });
    }),
    h("span", {}, "The better result is kept for each job.")));
}
