// @ts-check
// The run at a glance: how far, until when, what needs somebody, who does it.

import { address, bar, clock, code, count, duration, h, money, name, percent, rate, section, show } from "./dom.js";
import { follow, nameCluster } from "./ask.js";
import { damaged, failures } from "./batch.js";
import { nodeTable } from "./nodes.js";

/** @param {HTMLElement} main */
export function overview(main) {
  follow((news) => {
    const { overview, rate: curve } = news;
    const { jobs } = overview.work;
    document.title = `${percent(jobs)} % · ${overview.cluster}`;
    nameCluster(overview.cluster);
    show(main, progress(overview.work, overview.readers), attention(overview.troubles), curveSection(curve),
      section("Nodes", `${overview.nodes.filter(isHere).length}/${overview.nodes.length} online`, nodeTable(overview.nodes)),
      h("div.columns", {}, batches(overview.batches, overview.batch_count), failures(overview.failures, null)));
  });
}

/** @param {any} node */
const isHere = (node) => node.state !== "dead" && node.state !== "left";

/** @param {any} work @param {{name: string, spent: number}[]} readers */
function progress(work, readers) {
  const { jobs } = work;
  const left = jobs.pending + jobs.running;
  const end = left === 0 && !work.is_complete ? ["Incomplete", work.incomplete_reason]
    : jobs.total === 0 ? ["No jobs yet.", "`node submit FOLDER`"]
    : left === 0 ? ["Finished", `${count(jobs.done)} succeeded, ${count(jobs.failed)} failed`]
    : work.eta_seconds === null ? ["Estimating time remaining…", ""]
    : [`ETA ${clock(work.eta_seconds)}`, `in about ${duration(work.eta_seconds)}`];
  const fact = (/** @type {any} */ value, /** @type {string} */ what) => h("span", {}, h("b", {}, value), ` ${what}`);
  return h("section.progress", { "aria-label": "Progress" },
    h("div.share", {}, left === 0 && !work.is_complete ? "?" : percent(jobs), " ", h("small", {}, "%")),
    h("div.ends", {}, h("b", {}, end[0]), h("br"), h("span.quiet", {}, code(end[1]))),
    bar(jobs),
    h("div.facts", {},
      fact(count(jobs.done), "done"), damaged(jobs), fact(count(jobs.failed), "failed"), fact(count(jobs.running), "running"),
      fact(count(jobs.pending), "pending"), fact(rate(work.jobs_per_second), "files/s"),
      work.cost_so_far !== null && fact(money(work.cost_so_far), "spent so far"),
      work.cost_to_finish !== null && left > 0 && fact(money((work.cost_so_far ?? 0) + work.cost_to_finish), "estimated total"),
      readers.map((reader) => reader.spent > 0
        && h("span", {}, h("b", {}, reader.spent < 0.01 ? `< ${money(0.01)}` : money(reader.spent)), " for the reader ", name(reader.name))),
      work.poor_pages > 0 && h("a", { href: "/review" }, fact(count(work.poor_pages), "low-confidence pages")),
      !work.is_complete && h("span", {}, `${work.incomplete_reason || "some shards did not respond"}: counts may be too low`)));
}

/** @param {any[]} troubles */
function attention(troubles) {
  if (troubles.length === 0) return null;
  return h("ul.attention", { "aria-label": "Needs attention" }, troubles.map((trouble) =>
    h("li", {}, h("strong", {}, name(trouble.text)), " ", h("span", {}, code(trouble.cure)))));
}

/** @param {{at: number, per_second: number}[]} curve */
function curveSection(curve) {
  if (curve.length < 2) return null;
  const [width, height] = [1000, 96];
  const [first, last] = [curve[0].at, curve[curve.length - 1].at];
  const top = Math.max(...curve.map((point) => point.per_second), 0.1) * 1.1;
  const line = curve.map((point, index) => {
    const x = (width * (point.at - first)) / Math.max(1, last - first);
    return `${index ? "L" : "M"}${x.toFixed(1)},${(height - (height * point.per_second) / top).toFixed(1)}`;
  }).join(" ");
  const rates = curve.map((point) => point.per_second);
  const label = `between ${rate(Math.min(...rates))} and ${rate(Math.max(...rates))}`;
  return section("Throughput", `${label} files/s over ${duration(last - first)}`,
    h("svg:svg.rate", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", role: "img", "aria-label": `Files per second: ${label}` },
      h("svg:path.area", { d: `${line} L${width},${height} L0,${height} Z` }), h("svg:path.curve", { d: line })));
}

/** @param {any[]} batches @param {number} total */
function batches(batches, total) {
  const note = total > batches.length ? [`${count(batches.length)} of ${count(total)}; all: `, code("`node batches`")] : null;
  return section("Batches", note, h("table", {},
    h("thead", {}, h("tr", {}, h("th", {}, "Batch"), h("th", {}, "Done"), h("th.number", {}, "Files"))),
    h("tbody", {}, batches.map((batch) => h("tr", {},
      h("td", {}, h("a", { href: address("/batch", { name: batch.name }) }, name(batch.name)),
        batch.jobs.damaged > 0 && h("span.damaged", {}, ` ${count(batch.jobs.damaged)}\u00a0damaged`)),
      h("td", {}, bar(batch.jobs)), h("td.number", {}, count(batch.jobs.total)))))));
}
