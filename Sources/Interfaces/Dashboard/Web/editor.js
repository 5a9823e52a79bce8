// @ts-check
// The line editor: one line of the scan, upright, above its text. Every action has a key.

import { h, name, show } from "./dom.js";
import { lines as request } from "./ask.js";
import { strip } from "./lists.js";

/** @typedef {{line: number, text: string, recognised: string, corrected: boolean, unapplied: string[], earlier: string[], corners: number[]}} Line */

/** The greatest height of a line's image, in pixels. */
const HEIGHT = 64;

/**
 * Edits the lines of a page inside an element.
 * @param {HTMLElement} element @param {{job: string, page: number}} page
 * @param {string} wanted a word of the line to begin with @param {() => void} close
 */
export async function edit(element, page, wanted, close) {
  /** @type {Line[]} */
  let lines = await request(page);
  let index = Math.max(0, lines.findIndex(({ text }) => wanted !== "" && text.includes(wanted)));
  /** Whether the field has a new line, which goes below the current one. */
  let isNew = lines.length === 0;
  const [image, notes, status] = [h("div"), h("div.quiet"), h("p", { role: "status" })];
  const list = h("ol.lines");
  /** @type {HTMLInputElement} */
  const field = h("input", { type: "text", dir: "auto", spellcheck: "false", autocomplete: "off" });

  const present = (text = isNew ? "" : lines[index].text) => {
    const line = isNew ? null : lines[index];
    field.value = text;
    field.setAttribute("aria-label", line ? `Line ${line.line} of ${lines.length}` : "New line");
    image.replaceChildren(line?.corners.length ? strip({ ...page, corners: line.corners }, element.clientWidth - 24, HEIGHT) : "");
    const note = (/** @type {string} */ label) => (/** @type {string} */ other) => h("p", {}, `${label}: `, name(other));
    show(notes, line?.corrected && note("Recognised")(line.recognised), line?.unapplied.map(note("Not applied")), line?.earlier.map(note("Earlier")));
    list.replaceChildren(...lines.map((other, at) => h(`li${other.corrected ? ".corrected" : ""}`, {
      "aria-current": at === index && "true", dir: "auto", onclick: () => move(at),
    }, other.text || "–", other.unapplied.length > 0 && " ⚠")));
    list.children[index]?.scrollIntoView({ block: "nearest" });
    field.focus();
  };

  /** Returns whether the node has saved it. @param {string} action @param {Record<string, string>} body */
  const send = async (action, body) => {
    field.readOnly = true;
    try {
      lines = await request(page, `/${lines[index]?.line ?? 0}${action}`, { ...body, seen: lines[index]?.text });
      index = Math.max(0, Math.min(index + (isNew ? 1 : 0), lines.length - 1));
      isNew = lines.length === 0;
      show(status, "Saved.");
      return true;
    } catch (/** @type {any} */ error) {
      // The typed text stays in the field, so saving again replaces the other person's knowingly.
      if (error.code === "line-changed") lines = await request(page).catch(() => lines);
      index = Math.max(0, Math.min(index, lines.length - 1));
      present(field.value);
      show(status, "Not saved: ", name(error.message));
      return false;
    } finally {
      field.readOnly = false;
    }
  };

  /** @param {boolean} confirms whether an unchanged line is saved as correct */
  const save = async (confirms = false) => {
    if (field.readOnly) return false;
    if (field.value === (isNew ? "" : lines[index].text) && (isNew || !confirms)) return true;
    return await send(isNew ? "/insert" : "", { text: field.value });
  };

  /** @param {number | (() => number)} to @param {{adds?: boolean, confirms?: boolean}} [how] */
  const move = async (to, { adds = false, confirms = false } = {}) => {
    if (!await save(confirms)) return;
    [index, isNew] = [Math.max(0, Math.min(typeof to === "number" ? to : to(), lines.length - 1)), adds || lines.length === 0];
    present();
  };

  /** @type {[string, string, () => unknown][]} */
  const actions = [
    ["Enter", "Save and next", () => move(() => index + 1)],
    ["Control+Enter", "Confirm and next", () => move(() => index + 1, { confirms: true })],
    ["ArrowUp", "Previous", () => move(() => index - 1)],
    ["ArrowDown", "Next", () => move(() => index + 1)],
    ["Shift+Enter", "Add a line below", () => move(() => index, { adds: true })],
    ["Control+Delete", "Restore", async () => !isNew && !field.readOnly && await send("/restore", {}) && present()],
    ["Escape", "Undo typing, or close", () => (field.value === (isNew ? "" : lines[index].text) ? close() : present())],
  ];
  field.onkeydown = (event) => {
    const key = `${event.ctrlKey || event.metaKey ? "Control+" : ""}${event.shiftKey ? "Shift+" : ""}${event.key}`;
    const action = actions.find(([own]) => own === key);
    if (!action || event.isComposing) return;
    event.preventDefault();
    action[2]();
  };
  const buttons = actions.map(([key, label, onclick]) =>
    h("button", { type: "button", onclick, "aria-keyshortcuts": key }, label, " ", h("kbd", {}, key.replace("Arrow", "").replace("Control", "Ctrl"))));
  element.replaceChildren(h("div.editor", {}, image, field, notes, status, h("div.tools", {}, buttons), list));
  present();
}
