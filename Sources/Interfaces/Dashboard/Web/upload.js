// @ts-check
// Submitting files from the browser: dropped on the page, or chosen in a dialog.

import { address, count, h, name, printable, section, show } from "./dom.js";
import { Complaint, ask, session, upload } from "./ask.js";
import { hasPDF } from "./files.js";

/** Files that are sent at once; a browser has six connections to a node. */
const LANES = 3;
/** Tries of one file while the node is overloaded, and the longest wait between two, in seconds. */
const TRIES = 30;
const LONGEST_WAIT = 60;
/** Files of one drop, and failures that are listed by name. */
const FILE_LIMIT = 100_000;
const LISTED = 200;
/** Characters of the name of an upload. */
const NAME_LIMIT = 255;

const LEVELS = { auto: "chosen for each page", plain: "fastest", better: "for low-quality scans, columns and tables", best: "slowest" };

/** @typedef {{name: string, read: () => Promise<File>}} Item */
/** @typedef {Promise<Record<string, string>>} Settings the batch of an upload, and its options */

/** @param {HTMLElement} main @param {URLSearchParams} questions */
export async function uploadPage(main, questions) {
  document.title = "Upload";
  const mayChange = (await session()).may_change;
  const options = mayChange && await ask("upload-options");
  show(main);
  main.append(mayChange ? section("Upload", null, uploader(questions.get("batch"), options))
    : h("p.quiet", {}, "Uploading requires the operator's token."));
}

/** "German (deu)" for a model that is named by its language. @param {string} model */
function languageName(model) {
  const known = /^[a-z]{3}$/.test(model) && new Intl.DisplayNames("en", { type: "language", fallback: "none" }).of(model);
  return model === "auto" ? "Detect (auto)" : known ? `${known} (${printable(model)})` : printable(model);
}

/**
 * Menus of the installed languages. Choosing one adds a menu for a further language of the same pages.
 * @param {string[]} models @param {string} usual the label of the default
 */
function languageMenus(models, usual) {
  const menus = h("span.languages");
  const sorted = models.map((model) => [model, languageName(model)]).sort((one, other) => one[1].localeCompare(other[1], "en"));
  const chosen = () => [...menus.children].map((/** @type {any} */ menu) => menu.value).filter(Boolean);
  const add = (/** @type {boolean} */ isFirst) => menus.append(h("select", {
    name: isFirst ? "language" : "further", "aria-label": isFirst ? "Language" : "Further language",
    onchange: () => {
      for (const menu of [...menus.children].slice(1)) if (menu.value === "" || menus.firstChild.value === "") menu.remove();
      if (chosen().length > 0) add(false);
    },
  }, h("option", { value: "" }, isFirst ? usual : "and…"),
  sorted.map(([value, label]) => (isFirst || value !== "auto") && h("option", { value }, label))));
  add(true);
  return { menus, language: () => [...new Set(chosen())].join("+") };
}

/**
 * A form that submits the files dropped anywhere on the page, and accounts for each of them.
 * @param {string | null} wanted the batch; null for a new one
 * @param {any} options what the cluster has installed
 */
function uploader(wanted, options) {
  const now = new Date(Date.now() - 60_000 * new Date().getTimezoneOffset()).toISOString();
  const batch = h("input", { name: "batch", value: wanted ?? `upload-${now.slice(0, 19).replace(/\D/g, "")}`, size: 24, spellcheck: "false" });
  const usual = (/** @type {string} */ label) => (wanted === null ? `Default: ${label}` : "As in the batch");
  const { menus, language } = languageMenus(options.languages, usual(languageName(options.default_language)));
  const quality = h("select", { name: "quality" }, h("option", { value: "" }, usual(options.default_quality)),
    options.qualities.map((/** @type {keyof LEVELS} */ value) => h("option", { value }, `${value}: ${LEVELS[value]}`)));
  const report = h("div.uploads", { role: "status" });
  /** @type {{item: Item, settings: Settings}[]} */
  const queue = [];
  /** @type {{item: Item, reason: string}[]} */
  let failed = [];
  /** @type {string[]} what the node has said of each file that is no scan */
  const skipped = [];
  /** @type {Map<string, boolean>} whether each has searchable PDFs */
  const batches = new Map();
  let [accepted, active] = [0, 0];

  const tell = () => {
    const left = queue.length + active;
    // Closing the page would lose the rest without a word.
    globalThis.onbeforeunload = left > 0 ? (event) => event.preventDefault() : null;
    show(report,
      h("p", {}, h("b", {}, `${count(accepted)} of ${count(accepted + failed.length + skipped.length + left)} files submitted`),
        left > 0 && `, ${count(left)} uploading`, failed.length > 0 && h("span.refused", {}, `, ${count(failed.length)} failed`),
        skipped.length > 0 && `, ${count(skipped.length)} skipped`,
        [...batches].map(([label, hasPDFs]) => [" · ", h("a", { href: address("./batch", { name: label }) }, name(label)), " · ",
          hasPDFs ? h("a", { href: address("./files", { batch: label }) }, "Download searchable PDFs") : "this batch makes no PDFs"])),
      h("p.tools", {},
        queue.length > 0 && h("button", { type: "button", onclick: stop }, "Stop"),
        left === 0 && failed.length > 0 && h("button", { type: "button", onclick: retry }, "Retry failed uploads")),
      h("ul", {}, failed.slice(0, LISTED).map(({ item, reason }) => h("li", {}, name(item.name), " ", h("span.quiet", {}, name(reason)))),
        skipped.slice(0, LISTED).map((message) => h("li.quiet", {}, name(message)))));
  };
  const work = async () => {
    for (let next = queue.shift(); next; next = queue.shift()) {
      active += 1;
      tell();
      try {
        const settings = await next.settings;
        batches.set((await send(next.item, settings)).batch, hasPDF(settings.outputs.split(",")));
        accepted += 1;
      } catch (error) {
        const { message, hint, code } = /** @type {any} */ (error);
        if (code === "skipped") skipped.push(message); else failed.push({ item: next.item, reason: `${message} ${hint ?? ""}` });
      }
      active -= 1;
    }
    tell();
  };
  const add = (/** @type {Item[]} */ items) => {
    // Folders are often volumes whose pages have the same names, even if they are dropped one at a time.
    const chosen = { batch: batch.value.trim(), language: language(), quality: quality.value, folders: "true" };
    // The outputs of an existing batch cannot change.
    const settings = ask("batch", { name: chosen.batch }).catch(() => options).then(({ outputs }) => ({ ...chosen, outputs: outputs.join(",") }));
    for (const item of items) queue.push({ item, settings });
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
  return [h("p.tools", {}, h("label", {}, "Batch ", batch), h("span", {}, "Language ", menus), h("label", {}, "Quality ", quality)), zone, report];
}

/** @param {File} file @returns {Item} */
const itemOf = (file) => ({ name: file.name, read: () => Promise.resolve(file) });

/** Stands for what cannot be uploaded, so that it is listed as failed. @param {string} path @param {string} reason @returns {Item} */
const unusable = (path, reason) => ({ name: path, read: () => Promise.reject(new Complaint(reason, "")) });

/**
 * The files of a drop, with those in its folders.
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
        for (const child of part) await walk(child);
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
 * @param {Item} item @param {Record<string, string>} settings
 */
async function send(item, settings) {
  const file = await item.read();
  for (let tries = 1; ; tries += 1) {
    try {
      // The node skips files in folders such as @eaDir.
      return await upload(address("./v1/jobs", { ...settings, name: [...item.name].slice(-NAME_LIMIT).join("") }), file);
    } catch (error) {
      const seconds = error instanceof Complaint ? error.retrySeconds : null;
      if (seconds === null || tries === TRIES) throw error;
      await new Promise((resolve) => setTimeout(resolve, 1000 * Math.min(seconds, LONGEST_WAIT)));
    }
  }
}
