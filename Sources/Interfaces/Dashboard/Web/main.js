// @ts-check
// Chooses the page by its address. All addresses are relative, because a proxy may serve the pages under a path.

import { address, code, h, name, show } from "./dom.js";
import { nameCluster } from "./ask.js";
import { overview } from "./overview.js";
import { batch } from "./batch.js";
import { files } from "./files.js";
import { uploadPage } from "./upload.js";
import { page } from "./page.js";
import { search } from "./lists.js";
import { node, nodes } from "./nodes.js";
import { review } from "./review.js";

/** @type {Record<string, (main: HTMLElement, questions: URLSearchParams) => Promise<void> | void>} */
const pages = {
  "./": overview, "./batch": batch, "./files": files, "./upload": uploadPage, "./page": page, "./review": review,
  "./search": search, "./nodes": nodes, "./node": node,
};

nameCluster();
const main = /** @type {HTMLElement} */ (document.getElementById("main"));
const here = `.${location.pathname.slice(location.pathname.lastIndexOf("/"))}`;
const questions = new URLSearchParams(location.search);
if (questions.has("visit")) {
  // The node has sent the browser here a second time (Gate.swift).
  questions.delete("visit");
  history.replaceState(null, "", address(here, Object.fromEntries(questions)));
}
for (const link of document.querySelectorAll("nav a")) {
  if (link.getAttribute("href") === here) link.setAttribute("aria-current", "page");
}
const field = /** @type {HTMLInputElement} */ (document.querySelector("input[type=search]"));
if (here === "./search") {
  field.value = questions.get("q") ?? "";
  /** @type {HTMLInputElement} */ (document.querySelector("[role=search] [name=name]")).checked = questions.get("name") === "true";
}
document.addEventListener("keydown", (event) => {
  if (event.key === "/" && !(event.target instanceof HTMLInputElement)) {
    event.preventDefault();
    field.focus();
  }
});

try {
  await pages[here](main, questions);
} catch (error) {
  const { message, hint } = /** @type {any} */ (error);
  show(main, h("p.complaint", { role: "alert" }, h("strong", {}, name(message)), " ", code(hint ?? "")));
}
