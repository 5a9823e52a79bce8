// @ts-check
// Submitting files from the browser: dropped on the page, or chosen in a dialog.

import { address, count, h, name, section, show } from "./dom.js";
import { Complaint, session, upload } from "./ask.js";

/** Files that are sent at once; a browser has six connections to a node. */
const LANES = 3;
/** Tries of one file while the node is overloaded, and the longest wait between two, in seconds. */
const TRIES = 30;
const LONGEST_WAIT = 60;
/** Files of one drop, and failures that are listed by name. */
const FILE_LIMIT = 100_000;
const LISTED = 200;

/** @typedef {{name: string, read: () => Promise<File>}} Item */

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function uploadPage(main, questions) {
  document.title = "Upload";
  const mayChange = (await session()).may_change;
  show(main);
  main.append(mayChange ? section("Upload", null, uploader(questions.get("batch")))
    : h("p.quiet", {}, "Uploading requires the operator's token."));
}

/**
 * A form that submits the files dropped anywhere on the page, and accounts for each of them.
 * @param {string | null} wanted the batch; null for a new one
 */
function uploader(wanted) {
  const now = new Date(Date.now() - 60_000 * new Date().getTimezoneOffset()).toISOString();
  const batch = h("input", { name: "batch", value: wanted ?? `upload-${now.slice(0, 19).replace(/\D/g, "")}`, size: 24, spellcheck: "false" });
  const language = h("input", { name: "language", placeholder: "default", size: 10, autocomplete: "off", spellcheck: "false" });
  const report = h("div.uploads", { role: "status" });
  /** @type {{item: Item, batch: string, language: string}[]} */
  const queue = [];
  /** @type {{item: Item, reason: string}[]} */
  let failed = [];
  /** @type {Set<string>} */
  const batches = new Set();
  let [accepted, active] = [0, 0];

  const tell = () => {
    const left = queue.length + active;
    // Closing the page would lose the rest without a word.
    globalThis.onbeforeunload = left > 0 ? (event) => event.preventDefault() : null;
    show(report,
      h("p", {}, h("b", {}, `${count(accepted)} of ${count(accepted + failed.length + left)} files submitted`),
        left > 0 && `, ${count(left)} uploading`, failed.length > 0 && h("span.refused", {}, `, ${count(failed.length)} failed`),
        [...batches].map((label) => [" · ", h("a", { href: address("/batch", { name: label }) }, name(label))])),
      h("p.tools", {},
        queue.length > 0 && h("button", { type: "button", onclick: stop }, "Stop"),
        left === 0 && failed.length > 0 && h("button", { type: "button", onclick: retry }, "Retry failed uploads")),
      h("ul", {}, failed.slice(0, LISTED).map(({ item, reason }) => h("li", {}, name(item.name), " ", h("span.quiet", {}, name(reason))))));
  };
  const work = async () => {
    for (let next = queue.shift(); next; next = queue.shift()) {
      active += 1;
      tell();
      try {
        batches.add((await send(next.item, next.batch, next.language)).batch);
        accepted += 1;
      } catch (error) {
        const { message, hint } = /** @type {any} */ (error);
        failed.push({ item: next.item, reason: `${message} ${hint ?? ""}` });
      }
      active -= 1;
    }
    tell();
  };
  const add = (/** @type {Item[]} */ items) => {
    for (const item of items) queue.push({ item, batch: batch.value.trim(), language: language.value.trim() });
    for (let lane = active; lane < LANES; lane += 1) work();
  };
  const stop = () => {
    failed = failed.concat(queue.splice(0).map(({ item }) => ({ item, reason: "Stopped before it was sent." })));
    tell();
  };
  const retry = () => add(failed.splice(0).map(({ item }) => item));

  const chooser = h("input.hidden", {
    type: "file", multiple: true,
    onchange: () => {
      add([...chooser.files].map(itemOf));
      chooser.value = "";
    },
  });
  const zone = h("label.drop", {}, chooser, h("b", {}, "Drop scans or folders here"), h("span.quiet", {}, "or click to choose files: images and PDFs"));
  document.ondragover = (event) => {
    event.preventDefault();
    zone.classList.add("over");
  };
  document.ondragleave = () => zone.classList.remove("over");
  document.ondrop = async (event) => {
    event.preventDefault();
    zone.classList.remove("over");
    if (event.dataTransfer) add(await dropped(event.dataTransfer));
  };
  return [h("p.tools", {}, h("label", {}, "Batch ", batch), h("label", {}, "Language ", language)), zone, report];
}

/** @param {File} file @returns {Item} */
const itemOf = (file) => ({ name: file.name, read: () => Promise.resolve(file) });

/** Stands for what cannot be uploaded, so that it is listed as failed. @param {string} path @param {string} reason @returns {Item} */
const unusable = (path, reason) => ({ name: path, read: () => Promise.reject(new Complaint(reason, "")) });

/**
 * The files of a drop, with those in its folders except hidden ones.
 * @param {DataTransfer} transfer
 */
async function dropped(transfer) {
  /** @type {Item[]} */
  const items = [];
  /** @param {any} entry a FileSystemEntry */
  const walk = async (entry) => {
    const path = entry.fullPath.slice(1);
    if (entry.isFile) return void items.push({ name: path, read: () => new Promise((resolve, reject) => entry.file(resolve, reject)) });
    const reader = entry.createReader();
    try {
      // Each call gives some of the entries, and none at the end.
      for (let part; (part = await new Promise((resolve, reject) => reader.readEntries(resolve, reject))).length > 0;) {
        if (items.length >= FILE_LIMIT) return void items.push(unusable(path, `More than ${count(FILE_LIMIT)} files: submit this folder from the command line.`));
        for (const child of part) if (!child.name.startsWith(".")) await walk(child);
      }
    } catch {
      items.push(unusable(path, "The folder cannot be read."));
    }
  };
  // A transfer can be read only until its event has been handled.
  const roots = [...transfer.items].filter((item) => item.kind === "file").map((item) => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
  for (const { entry, file } of roots) {
    if (entry?.isDirectory) await walk(entry); else items.push(file ? itemOf(file) : unusable(entry?.name ?? "", "The file cannot be read."));
  }
  return items;
}

/**
 * Submits one file, and waits for as long as an overloaded node asks.
 * @param {Item} item @param {string} batch @param {string} language
 */
async function send(item, batch, language) {
  const file = await item.read();
  for (let tries = 1; ; tries += 1) {
    try {
      return await upload(address("/v1/jobs", { batch, name: file.name, language }), file);
    } catch (error) {
      const seconds = error instanceof Complaint ? error.retrySeconds : null;
      if (seconds === null || tries === TRIES) throw error;
      await new Promise((resolve) => setTimeout(resolve, 1000 * Math.min(seconds, LONGEST_WAIT)));
    }
  }
}
