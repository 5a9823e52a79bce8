// @ts-check
// A batch, and why jobs have failed.

import { address, bar, code, count, h, name, percent, printable, section, show } from "./dom.js";
import { ask, change, keepFresh, session } from "./ask.js";
import { distribution } from "./review.js";

const FORMATS = ["text", "csv", "jsonl", "sqlite", "pdf", "hocr", "alto", "tsv", "words", "dolma", "opensearch"];
/** Only for batches that were submitted with them. */
const OUTPUTS = ["pdf", "hocr", "alto", "tsv", "words"];

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function batch(main, questions) {
  const wanted = questions.get("name") ?? "";
  const mayChange = (await session()).may_change;
  const load = async () => {
    const answer = await ask("batch", { name: wanted });
    const { jobs, poor_pages: poor } = answer.batch;
    document.title = `${percent(jobs)} % · ${printable(wanted)}`;
    const figure = (/** @type {number} */ value, /** @type {string} */ what) =>
      h("span", {}, h("b", {}, count(value)), ` ${what}`);
    const partial = jobs.done < jobs.total;
    show(main,
      h("section.progress", { "aria-label": "Progress" },
        h("div", {}, h("h2.title", {}, name(answer.batch.name)),
          h("span.quiet", {}, `${answer.language} · ${answer.outputs.join(", ")} · since `,
            new Date(answer.created_seconds * 1000).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" }))),
        h("div.ends", {}, `${percent(jobs)} %`), bar(jobs),
        h("div.facts", {}, figure(jobs.done, "done"), damaged(jobs), figure(jobs.failed, "failed"),
          figure(jobs.running, "running"), figure(jobs.pending, "pending"), figure(jobs.cancelled, "cancelled"),
          poor > 0 && h("a", { href: address("/review", { batch: wanted }) }, figure(poor, "low-confidence pages")))),
      jobs.damaged > 0 && h("p.quiet", {}, code("`node jobs --damaged` lists the damaged files and what is missing from each.")),
      h("p.tools", {}, partial ? `Download ${count(jobs.done)} of ${count(jobs.total)} results as` : "Download as",
        FORMATS.filter((format) => !OUTPUTS.includes(format) || answer.outputs.includes(format))
        .map((format) => h("a", { href: address("/api/export", { batch: wanted, format, partial: `${partial}` }) }, format)),
        answer.sink !== null && h("span", {}, "Results are written to ", name(answer.sink), ".")),
      failures(answer.failures, mayChange ? { batch: wanted, onChange: load } : null),
      section("Confidence", jobs.done > 0 && h("a", { href: address("/review", { batch: wanted, below: 100 }) }, "Review pages"),
        distribution(answer.confidences, 60) ?? h("p.quiet", {}, "No results yet.")));
  };
  await load();
  keepFresh(load);
}

/**
 * How many of the done jobs have lost something; nothing where none has.
 * @param {any} jobs
 */
export function damaged(jobs) {
  return jobs.damaged > 0 && h("span.damaged", { title: "A page, or a part of one, could not be read." },
    h("b", {}, count(jobs.damaged)), " of them damaged");
}

/**
 * Failed jobs by reason, with examples.
 * @param {any} summary
 * @param {{batch: string, onChange: () => Promise<void>} | null} operating where the page may try them again
 */
export function failures(summary, operating) {
  if (summary.total === 0) return section("Failures", null, h("p.quiet", {}, "No failures."));
  const note = summary.counted < summary.total ? `the first ${count(summary.counted)} of ${count(summary.total)}` : null;
  return section("Failures", note, summary.groups.map((/** @type {any} */ group) =>
    h("details.reason", {},
      h("summary", {}, h("span", {}, group.reason.replaceAll("-", " ")), h("span.number", {}, count(group.count))),
      h("ul", {}, group.examples.map((/** @type {any} */ job) => h("li", {},
        h("a", { href: address("/page", { job: job.job }) }, name(job.source)), " ",
        h("span.quiet", {}, name(job.detail ?? ""))))),
      operating && button(`Retry ${count(group.count)}`, async () => {
        const said = await change({ kind: "retry", batch: operating.batch, reason: group.reason });
        await operating.onChange();
        return said;
      }))));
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
