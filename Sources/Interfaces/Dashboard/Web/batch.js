// @ts-check
// A batch, and why jobs have failed.

import { address, bar, code, count, counted, h, name, percent, printable, section, shortProgress, show, sourceName } from "./dom.js";
import { ask, change, keepFresh, save, session } from "./ask.js";
import { distribution } from "./review.js";

const FORMATS = ["text", "markdown", "csv", "jsonl", "pages", "sqlite", "tables", "pdf", "hocr", "alto", "page", "iiif", "tsv", "words", "dolma", "opensearch"];

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function batch(main, questions) {
  const wanted = questions.get("name") ?? "";
  const mayChange = (await session()).may_change;
  const load = async () => {
    const answer = await ask("batch", { name: wanted });
    const { jobs, files, pages, accuracy, poor_pages: poor, incomplete_reason: doubt } = answer.batch;
    document.title = `${shortProgress(jobs, !doubt)} · ${printable(wanted)}`;
    const left = jobs.pending + jobs.running;
    const partial = jobs.done + answer.dismissed < jobs.total || jobs.damaged > 0 || doubt !== "";
    const act = (/** @type {string} */ label, /** @type {string} */ kind, /** @type {string} */ question) => button(label, async () => {
      if (!confirm(question)) return "Nothing was changed.";
      const said = await change({ kind, batch: wanted });
      if (kind === "remove") location.assign("./"); else await load();
      return said;
    });
    show(main,
      h("section.progress", { "aria-label": "Progress" },
        h("div", {}, h("h2.title", {}, name(answer.batch.name)),
          h("span.quiet", {}, `${answer.language} · ${answer.outputs.join(", ")} · since `,
            new Date(answer.created_seconds * 1000).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" }))),
        h("div.ends", {}, doubt && left === 0 ? "Incomplete" : `${percent(jobs)} %`), bar(jobs),
        h("div.facts", {}, h("a", { href: address("./files", { batch: wanted }) }, counted(files, "file")), counted(pages, "page", " done"),
          accuracy !== null && h("span", {}, h("b", {}, `${accuracy} %`), " estimated accuracy"),
          poor > 0 && h("a", { href: address("./review", { batch: wanted }) }, counted(poor, "page", " to review")),
          doubt && h("span.damaged", {}, name(doubt), ": counts may be too low")),
        jobFacts(jobs, wanted)),
      mayChange && h("p.tools", {}, h("a", { href: address("./upload", { batch: wanted }) }, "Add files"),
        left > 0 && act("Cancel remaining jobs…", "cancel", "Cancel the unfinished jobs of this batch? Finished results are kept."),
        act("Delete batch…", "remove", `Delete the batch ${printable(wanted)} and all its results? This cannot be undone.`)),
      jobs.damaged > 0 && h("p.quiet", {}, code("`node jobs --damaged` lists the damaged files and what is missing from each.")),
      h("p.tools.exports", {}, partial ? h("span.damaged", {}, `Partial download (${lacking(jobs, doubt)}) as`) : "Download as",
        FORMATS.map((format) => download(wanted, format, partial)),
        h("a", { href: `./v1/iiif/batch/${encodeURIComponent(wanted)}/manifest`, title: "For a IIIF viewer, with search" }, "IIIF manifest"),
        answer.dismissed > 0 && counted(answer.dismissed, "dismissed failure"),
        answer.sink !== null && h("span", {}, "Results are written to ", name(answer.sink), ".")),
      failures(answer.failures, wanted, mayChange ? load : null),
      section("Confidence", jobs.done > 0 && h("a", { href: address("./review", { batch: wanted, below: 100 }) }, "Review pages"),
        distribution(answer.confidences, 60) ?? h("p.quiet", {}, "No results yet.")));
  };
  await load();
  keepFresh(load);
}

/** @param {string} batch @param {string} format @param {boolean} isPartial */
function download(batch, format, isPartial) {
  const href = address("./api/export", { batch, format, partial: `${isPartial}` });
  // Only the export itself shows whether a batch has tables.
  return format !== "tables" ? h("a", { href }, format) : button(format, async () => {
    await save(href, `${batch}${isPartial ? ".partial" : ""}.tables.tar`);
    return "Downloaded the tables.";
  });
}

/**
 * What a download would lack.
 * @param {any} jobs @param {string} doubt why jobs may be missing
 */
const lacking = (jobs, doubt) => [jobs.done < jobs.total && `${count(jobs.done)} of ${count(jobs.total)} jobs done`,
  jobs.damaged > 0 && `${count(jobs.damaged)} damaged`, printable(doubt)].filter(Boolean).join("; ");

/**
 * Jobs by state, each leading to its files. A file of many pages is several jobs.
 * @param {any} jobs @param {string | null} batch
 */
export function jobFacts(jobs, batch) {
  const fact = (/** @type {string} */ what, state = what) => {
    const parts = [h("b", {}, count(jobs[what])), ` ${what}`];
    return jobs[what] > 0 ? h(`a.${what}`, { href: address("./files", { batch, state }) }, parts) : h("span", {}, parts);
  };
  return h("div.facts.jobs", {}, h("span", { title: "A file of more than 8 pages is split into several jobs." }, "Jobs:"), fact("done"),
    jobs.damaged > 0 && h("span.damaged", { title: "A page, or a part of one, could not be read." }, h("b", {}, count(jobs.damaged)), " of them damaged"),
    fact("failed"), fact("running", "pending"), fact("pending"), jobs.cancelled > 0 && fact("cancelled"));
}

/**
 * Failed jobs by reason, with examples.
 * @param {any} summary
 * @param {string | null} batch null for all
 * @param {(() => Promise<void>) | null} onChange where the page may retry or dismiss them
 */
export function failures(summary, batch, onChange) {
  if (summary.total === 0) return section("Failures", null, h("p.quiet", {}, "No failures."));
  const note = [summary.counted < summary.total && `the first ${count(summary.counted)} of ${count(summary.total)} · `,
    h("a", { href: address("./files", { batch, state: "failed" }) }, "List all")];
  return section("Failures", note, summary.groups.map((/** @type {any} */ group) =>
    h("details.reason", {},
      h("summary", {}, h("span", {}, group.reason.replaceAll("-", " ")), h("span.number", {}, count(group.count))),
      h("ul", {}, group.examples.map((/** @type {any} */ job) => h("li", {},
        h("a", { href: address("./page", { job: job.job }) }, name(sourceName(job.source))), " ",
        h("span.quiet", {}, name(job.detail ?? ""))))),
      onChange && (batch === null ? ["Retry"] : ["Retry", "Dismiss"]).map((verb) => [button(`${verb} ${count(group.count)}`, async () => {
        const said = await change({ kind: verb.toLowerCase(), batch, reason: group.reason });
        await onChange();
        return said;
      }), " "]))));
}

/**
 * A button that says what has become of it.
 * @param {string} label
 * @param {() => string | Promise<string>} act
 */
export function button(label, act) {
  return h("button", {
    type: "button",
    onclick: async (/** @type {MouseEvent} */ event) => {
      const pressed = /** @type {HTMLButtonElement} */ (event.currentTarget);
      const notice = /** @type {HTMLElement} */ (document.getElementById("notice"));
      pressed.disabled = true;
      try {
        notice.textContent = printable(await act());
      } catch (error) {
        const { message, hint } = /** @type {any} */ (error);
        notice.textContent = printable(`${message} ${hint ?? ""}`);
      }
      notice.hidden = false;
      pressed.disabled = false;
    },
  }, label);
}
