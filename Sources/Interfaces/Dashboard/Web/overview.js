// @ts-check
// The run at a glance: how far, until when, what needs somebody, who does it.

import { address, bar, clock, code, count, counted, duration, h, money, name, percent, rate, section, shortProgress, show } from "./dom.js";
import { change, follow, nameCluster, session } from "./ask.js";
import { button, failures, jobFacts } from "./batch.js";
import { chart, roundValues, timeTicks } from "./chart.js";
import { departures, nodeTable } from "./nodes.js";

/** @param {HTMLElement} main */
export async function overview(main) {
  // Without an answer the overview must still come up, and reconnect.
  const mayChange = (await session().catch(() => null))?.may_change;
  follow((news) => {
    const { overview, rate: curve } = news;
    const { work } = overview;
    const active = activeJobs(overview);
    document.title = `${shortProgress(active, work.is_complete)} · ${overview.cluster}`;
    nameCluster(overview.cluster);
    show(main, progress(work, active, overview.readers), attention(overview.troubles),
      work.is_paused && mayChange && h("p.tools", {}, button("Resume cluster", () => change({ kind: "resume", cluster: true }))),
      curveSection(curve),
      section("Nodes", `${overview.nodes.filter(isHere).length}/${overview.nodes.length} online`, nodeTable(overview.nodes), departures(overview)),
      h("div.columns", {}, batches(overview.batches, overview.batch_count), failures(overview.failures, null, null)));
  });
}

/** @param {any} node */
const isHere = (node) => node.state !== "dead" && node.state !== "left";

/**
 * The jobs of the unfinished batches; all jobs if there is no such batch, or more than are listed.
 * @param {any} overview
 */
function activeJobs({ work, batches }) {
  const left = (/** @type {any} */ jobs) => jobs.pending + jobs.running;
  /** @type {any[]} */
  const active = batches.map((/** @type {any} */ batch) => batch.jobs).filter(left);
  const sums = Object.fromEntries(Object.keys(work.jobs).map((state) => [state, active.reduce((sum, jobs) => sum + jobs[state], 0)]));
  return active.length > 0 && left(sums) >= left(work.jobs) ? sums : work.jobs;
}

/** @param {any} work @param {any} active @param {{name: string, spent: number}[]} readers */
function progress(work, active, readers) {
  const { jobs } = work;
  const left = jobs.pending + jobs.running;
  const cancelled = jobs.cancelled > 0 ? `, ${count(jobs.cancelled)} cancelled` : "";
  const end = left === 0 && (!work.is_complete || work.incomplete_reason) ? ["Incomplete", work.incomplete_reason]
    : jobs.total === 0 ? ["No jobs yet.", "`node submit FOLDER`"]
    : left === 0 ? ["Finished", `${count(jobs.done)} ${jobs.done === 1 ? "job" : "jobs"} succeeded, ${count(jobs.failed)} failed${cancelled}`]
    : work.is_paused ? ["Paused", `${count(left)} ${left === 1 ? "job" : "jobs"} remaining`]
    : work.eta_seconds === null ? ["Estimating time remaining…", ""]
    : [`ETA ${clock(work.eta_seconds)}`, `in about ${duration(work.eta_seconds)}`];
  const fact = (/** @type {any} */ value, /** @type {string} */ what) => h("span", {}, h("b", {}, value), ` ${what}`);
  return h("section.progress", { "aria-label": "Progress" },
    h("div.share", {}, left === 0 && !work.is_complete ? "?" : percent(active), " ", h("small", {}, "%")),
    h("div.ends", {}, h("b", {}, end[0]), h("br"), h("span.quiet", {}, code(end[1]))),
    bar(active),
    h("div.facts", {},
      h("a", { href: "./files" }, counted(work.files, "file")), counted(work.pages, "page", " done"),
      left > 0 && (work.pages_per_second === null ? fact(rate(work.jobs_per_second), "jobs/s") : fact(rate(work.pages_per_second), "pages/s")),
      work.cost_so_far !== null && fact(money(work.cost_so_far), "spent so far"),
      work.cost_to_finish !== null && left > 0 && fact(money((work.cost_so_far ?? 0) + work.cost_to_finish), "estimated total"),
      readers.map((reader) => reader.spent > 0
        && h("span", {}, h("b", {}, reader.spent < 0.01 ? `< ${money(0.01)}` : money(reader.spent)), " for the fallback engine ", name(reader.name))),
      work.accuracy !== null && fact(`${work.accuracy} %`, "estimated accuracy"),
      work.poor_pages > 0 && h("a", { href: "./review" }, counted(work.poor_pages, "page", " to review")),
      !work.is_complete && h("span", {}, `${work.incomplete_reason || "some shards did not respond"}: counts may be too low`)),
    jobFacts(jobs, null));
}

/** @param {any[]} troubles */
function attention(troubles) {
  if (troubles.length === 0) return null;
  return h("ul.attention", { "aria-label": "Needs attention" }, troubles.map((trouble) =>
    h("li", {}, h("strong", {}, name(trouble.text)), " ", h("span", {}, code(trouble.cure)))));
}

/** @param {{at: number, per_second: number, pages_per_second: number | null}[]} curve */
function curveSection(curve) {
  // A point has no pages if a node did not report them.
  const paged = curve.filter((point) => point.pages_per_second !== null);
  const hasPages = paged.length >= 2 && paged.at(-1) === curve.at(-1);
  const points = (hasPages ? paged : curve).map((point) => ({ at: point.at, value: (hasPages ? point.pages_per_second : point.per_second) ?? 0 }));
  if (points.length < 2) return null;
  const [width, height, unit] = [1000, 100, hasPages ? "Pages" : "Jobs"];
  const [first, last] = [points[0].at, points[points.length - 1].at];
  const peak = Math.max(...points.map((point) => point.value));
  const values = roundValues(Math.max(peak, 0.1));
  const top = values[values.length - 1];
  const line = points.map((point, index) => {
    const x = (width * (point.at - first)) / Math.max(1, last - first);
    return `${index ? "L" : "M"}${x.toFixed(1)},${(height - (height * point.value) / top).toFixed(1)}`;
  }).join(" ");
  const label = `up to ${rate(peak)} ${unit.toLowerCase()}/s in the last ${duration(last - first)}`;
  const drawing = h("svg:svg.rate", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", role: "img", "aria-label": `Throughput: ${label}` },
    h("svg:path.area", { d: `${line} L${width},${height} L0,${height} Z` }), h("svg:path.curve", { d: line }));
  return section("Throughput", label,
    chart(drawing, timeTicks(first, last), values.map((value) => ({ at: value / top, label: value.toLocaleString("en") })), `${unit} per second`));
}

/** @param {any[]} batches @param {number} total */
function batches(batches, total) {
  const note = total > batches.length ? [`${count(batches.length)} of ${count(total)}; all: `, code("`node batches`")] : null;
  return section("Batches", note, h("table", {},
    h("thead", {}, h("tr", {}, h("th", {}, "Batch"), h("th", {}, "Progress"), h("th.number", {}, "Files"), h("th.number", {}, "Pages"))),
    h("tbody", {}, batches.map((batch) => h("tr", {},
      h("td", {}, h("a", { href: address("./batch", { name: batch.name }) }, name(batch.name)),
        batch.jobs.damaged > 0 && h("span.damaged", {}, ` ${count(batch.jobs.damaged)}\u00a0damaged`)),
      h("td", {}, bar(batch.jobs)), h("td.number", {}, count(batch.files)), h("td.number", {}, count(batch.pages)))))));
}
