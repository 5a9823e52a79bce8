// @ts-check
// The machines.

import { address, code, count, duration, h, name, printable, rate, section, show, sourceName } from "./dom.js";
import { ask, change, follow, keepFresh, session } from "./ask.js";
import { button } from "./batch.js";

/** Nodes that have left and are listed by name. */
const NAMED = 20;

/** @param {any[]} nodes */
export function nodeTable(nodes) {
  const sorted = [...nodes].sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true }));
  const head = h("tr", {}, h("th", {}, "Node"), h("th.optional", {}, "Zone"), h("th", {}, "Workers"),
    h("th.number", {}, "Pages/s"), h("th.number.optional", {}, "Pending"), h("th.number.optional", {}, "Stolen in / out"),
    h("th.optional", {}, ""));
  return h("table", {}, h("thead", {}, head), h("tbody", {}, sorted.map((node) => h("tr", {},
    h("td", {}, h("a", { href: address("./node", { name: node.id }), class: `state ${state(node)}` }, name(node.name)),
      h("span.hidden", {}, ` ${state(node)}`), note(node) && h("div.quiet.small", {}, note(node))),
    h("td.optional.quiet", {}, name(node.zone ?? "")), h("td", {}, slots(node)),
    h("td.number", {}, rate(node.pages_per_second)), h("td.number.optional", {}, count(node.pending)),
    h("td.number.optional", {}, `${count(node.stolen_in)} / ${count(node.stolen_out)}`),
    h("td.quiet.optional", {}, note(node))))));
}

/** @param {any} node */
function slots(node) {
  if (node.workers === null) return "–";
  const label = `${count(node.busy)} of ${count(node.workers)} workers busy`;
  // Machines with many cores: a figure says more than a hundred squares.
  if (node.slots.length === 0 || node.slots.length > 32) return label;
  return h("span.slots", { role: "img", "aria-label": label }, node.slots.map((/** @type {any} */ slot) =>
    h(slot.state === "busy" ? "i.busy" : "i", {
      title: slot.state === "busy" ? `${slot.language ?? ""} ${duration(slot.running_seconds)}` : slot.state,
    })));
}

/** @param {any} node */
function state(node) {
  return node.is_stopped ? "stopped" : node.state;
}

/** @param {any} node */
function note(node) {
  if (node.is_stopped) return `stopped ${duration(node.age_seconds)} ago; it keeps its data`;
  if (node.state === "dead") return `unreachable for ${duration(node.age_seconds)}; other nodes do its work`;
  if (node.drain_deadline !== null) {
    return `draining, ${duration(node.drain_deadline)} left${node.drain_reason ? `: ${printable(node.drain_reason)}` : ""}`;
  }
  return node.cloud_notice ?? (node.is_paused ? "paused" : "");
}

/** @param {HTMLElement} main */
export function nodes(main) {
  document.title = "Nodes";
  follow(({ overview }) => show(main, section("Nodes", null, nodeTable(overview.nodes), departures(overview))));
}

/**
 * Whether the machines of the nodes that have left may be terminated.
 * @param {any} overview
 */
export function departures({ departed, work }) {
  if (departed.length === 0) return null;
  const rest = departed.length > NAMED ? ` and ${count(departed.length - NAMED)} more` : "";
  return h("p.departed", {}, h("b", {}, "Left the cluster: ", name(departed.slice(0, NAMED).join(", ")), rest, ". "), work.is_complete
    ? code("The other nodes account for every job. Before you terminate a machine, `node drain NAME` says what to keep.")
    : code(`Keep the disks for now: ${work.incomplete_reason || "some shards did not respond"}.`));
}

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function node(main, questions) {
  const wanted = questions.get("name");
  const mayChange = (await session()).may_change;
  const load = async () => {
    const answer = await ask("node", { name: wanted });
    document.title = printable(answer.node.name);
    const act = (/** @type {string} */ label, /** @type {Record<string, any>} */ what) => button(label, async () => {
      const said = await change({ node: answer.node.id, ...what });
      // One that has left does not answer any more.
      await load().catch(() => {});
      return said;
    });
    // The preview says so when fewer nodes than replicas would remain; confirming it accepts that.
    const drain = { kind: "drain", node: answer.node.id, allow_fewer_replicas: true };
    show(main, section(printable(answer.node.name), state(answer.node), nodeTable([answer.node]),
      mayChange && h("p.tools", {},
        answer.node.is_paused ? act("Resume", { kind: "resume" }) : act("Pause", { kind: "pause" }),
        act("Preview drain", { ...drain, is_trial: true }),
        button("Drain…", async () => {
          const trial = await change({ ...drain, is_trial: true });
          if (!confirm(`${trial}\n\nDrain this node and shut it down?`)) return "Nothing was changed.";
          const said = await change({ ...drain, is_trial: false });
          // That page follows the drain, and says at its end whether the machine may go.
          location.assign("./nodes");
          return said;
        }))),
      workerTable(answer.workers),
      h("dl", {}, answer.facts.map((/** @type {any} */ fact) => [h("dt", {}, fact.name), h("dd", {}, name(fact.value))])));
  };
  await load();
  keepFresh(load);
}

/**
 * What each worker reads now.
 * @param {any[]} workers
 */
function workerTable(workers) {
  if (workers.length === 0) return null;
  return section("Workers", null, h("table", {},
    h("thead", {}, h("tr", {}, h("th", {}, "State"), h("th", {}, "Language"), h("th.number", {}, "Elapsed"), h("th.wide", {}, "File"))),
    h("tbody", {}, workers.map((worker) => h("tr", {}, h("td", {}, worker.state), h("td", {}, name(worker.language ?? "")),
      h("td.number", {}, worker.running_seconds === null ? "" : duration(worker.running_seconds)),
      h("td", {}, worker.job !== null && h("a", { href: address("./page", { job: worker.job }) }, name(sourceName(worker.source ?? worker.job)))))))));
}
