// @ts-check
// The table of files, and the download of one document.

import { address, count, h, name, printable, section, show, sourceName } from "./dom.js";
import { ask, change, keepFresh, save, session } from "./ask.js";
import { button } from "./batch.js";

/** Files on one page of the table. */
const PART = 100;
/** Milliseconds without a key press before the filter applies: each request scans the batch. */
const TYPING_PAUSE = 300;
/** A table that took more milliseconds than this to load is not refreshed by itself. */
const SLOW = 2_000;
const STATES = ["pending", "done", "failed", "cancelled"];
/** Formats of one document, with their file extensions. */
const EXTENSIONS = { text: "txt", markdown: "md", json: "json", tables: "csv", pdf: "pdf", hocr: "hocr", alto: "xml", page: "page.xml", tsv: "tsv" };

/** Whether a batch with these outputs is sure to give searchable PDFs. Others need their originals to be still there. @param {string[]} outputs */
export const hasPDF = (outputs) => outputs.includes("pdf") || outputs.includes("pdf-layer");

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function files(main, questions) {
  const batch = questions.get("batch");
  document.title = batch === null ? "Files" : `Files · ${printable(batch)}`;
  const mayChange = (await session()).may_change;
  const { outputs = [] } = batch === null ? {} : await ask("batch", { name: batch }).catch(() => ({}));
  const text = h("input", { type: "search", name: "q", value: questions.get("q"), placeholder: "Filter by name", "aria-label": "Filter by name" });
  const state = h("select", { name: "state", "aria-label": "Filter by state" }, h("option", { value: "" }, "any state"),
    STATES.map((value) => h("option", { value, selected: value === questions.get("state") }, value)));
  const list = h("div");
  /** @type {string[]} where each page after the first starts, up to the one shown */
  let starts = [];
  let [turn, took] = [0, 0];
  const load = async () => {
    const [mine, began] = [++turn, performance.now()];
    const filter = { batch, q: text.value, state: state.value };
    history.replaceState(null, "", address("./files", filter));
    const answer = await ask("files", { ...filter, after: starts.at(-1), limit: PART }).catch((error) => error);
    if (mine !== turn) return;
    took = performance.now() - began;
    if (answer instanceof Error) return show(list, h("p.complaint", { role: "alert" }, h("strong", {}, name(answer.message))));
    const go = (/** @type {string} */ label, /** @type {string[]} */ others) =>
      h("button", { type: "button", onclick: () => { starts = others; load(); } }, label);
    show(list,
      answer.incomplete_reason && h("p.damaged", {}, name(answer.incomplete_reason)),
      answer.files.length > 0 ? table(answer.files, batch === null, hasPDF(outputs), mayChange ? load : null)
        : h("p.quiet", {}, answer.next === null ? "No matching files." : "No matching files on this page."),
      h("p.tools", {}, starts.length > 0 && go("Previous", starts.slice(0, -1)), answer.next !== null && go("Next", [...starts, answer.next])));
  };
  const restart = () => { starts = []; return load(); };
  let typing = 0;
  text.oninput = () => { clearTimeout(typing); typing = setTimeout(restart, TYPING_PAUSE); };
  state.onchange = restart;
  await load();
  show(main);
  main.append(section("Files", batch !== null && ["in ", h("a", { href: address("./batch", { name: batch }) }, name(batch))],
    h("p.tools.filter", {}, text, state), list));
  keepFresh(() => (took < SLOW ? load() : Promise.resolve()));
}

/**
 * @param {any[]} rows @param {boolean} showsBatch @param {boolean} offersPDF
 * @param {(() => Promise<void>) | null} reload null: nothing may be changed
 */
function table(rows, showsBatch, offersPDF, reload) {
  const act = (/** @type {string} */ label, /** @type {string} */ kind, /** @type {string} */ file) => reload && button(label, async () => {
    const said = await change({ kind, file });
    await reload();
    return said;
  });
  return h("table.files", {},
    h("thead", {}, h("tr", {}, h("th", {}, "File"), showsBatch && h("th.optional", {}, "Batch"), h("th", {}, "State"),
      h("th.number.optional", {}, "Pages"), h("th", {}, h("span.hidden", {}, "Actions")))),
    h("tbody", {}, rows.map(({ job, jobs, pages, damage }) => h("tr", {},
      h("td", {}, h("a", { href: address("./page", { job: job.job }) }, name(baseName(job.source))),
        h("div.quiet.folder", {}, name(job.source.slice(0, job.source.lastIndexOf("/") + 1)))),
      showsBatch && h("td.optional", {}, h("a", { href: address("./batch", { name: job.batch }) }, name(job.batch))),
      h("td", {}, stateOf(jobs), (job.reason ?? damage) && h("div.quiet.folder.optional", {}, name(job.detail ?? damage))),
      h("td.number.optional", {}, count(pages)),
      h("td.actions", {}, jobs.done === jobs.total && button("Download text", () => download(job, "text")),
        jobs.done === jobs.total && offersPDF && button("Download PDF", () => download(job, "pdf")),
        jobs.pending + jobs.running > 0 && act("Cancel", "cancel", job.job),
        jobs.failed + jobs.cancelled > 0 && act("Retry", "retry", job.job))))));
}

/** The name that the user gave a file. @param {string} source */
export const baseName = (source) => sourceName(source).split("/").at(-1) || source;

/**
 * "done" only if every part of the file is, and undamaged.
 * @param {any} jobs of one file
 */
function stateOf(jobs) {
  const word = ["running", "pending", "failed", "cancelled", "damaged"].find((state) => jobs[state] > 0) ?? "done";
  const parts = [jobs.done < jobs.total && `${count(jobs.done)} of ${count(jobs.total)} parts done`,
    word !== "failed" && jobs.failed > 0 && `${count(jobs.failed)} failed`].filter(Boolean);
  return [h(`span.state.${word}`, {}, word), jobs.total > 1 && parts.length > 0 && h("span.quiet", {}, ` · ${parts.join(", ")}`)];
}

/**
 * Saves the whole file that a job belongs to.
 * @param {any} job @param {string} format
 */
async function download(job, format) {
  const file = `${baseName(job.source).replace(format === "pdf" ? /\.pdf$/i : "", "")}.${EXTENSIONS[/** @type {keyof EXTENSIONS} */ (format)]}`;
  const warning = await save(address(`./v1/jobs/${job.job}/document`, { format, excel: "true" }), file);
  return `Downloaded ${file}${format === "markdown" && warning ? `; ${warning}` : ""}.`;
}

/**
 * Offers a document in each format.
 * @param {any} job
 */
export function downloads(job) {
  const formats = h("div.tools", {}, Object.keys(EXTENSIONS).map((format) => button(format, () => download(job, format))));
  return h("details.again.save", {}, h("summary", {}, "Download document…"), formats);
}
