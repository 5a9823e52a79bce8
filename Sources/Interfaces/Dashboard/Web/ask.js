// @ts-check
// Questions to the node that served the page.

import { address, h } from "./dom.js";

/** What the node says instead of an answer. */
export class Complaint extends Error {
  /** @param {string} message @param {string} hint @param {number | null} retrySeconds when an overloaded node may be asked again */
  constructor(message, hint, retrySeconds = null, code = "") {
    super(message);
    this.code = code;
    this.hint = hint;
    this.retrySeconds = retrySeconds;
  }
}

/** @param {string} path @param {RequestInit} [options] */
async function request(path, options) {
  /** @type {Response} */
  let response;
  try {
    response = await fetch(path, options);
  } catch {
    throw new Complaint("The node is not responding.", options ? "" : "This page will reconnect automatically.");
  }
  // The token was replaced: the page that asks for it comes up.
  if (response.status === 401) location.reload();
  if (response.ok) return response;
  // Errors under /v1 are RFC 9457 problem documents.
  const { error, detail, title, hint, code } = await response.json().catch(() => ({}));
  const wait = Number(response.headers.get("Retry-After") ?? 1);
  throw new Complaint(error ?? detail ?? title ?? `The node returned status ${response.status}.`, hint ?? "",
    response.status !== 429 ? null : wait >= 0 ? wait : 1, code);
}

/** @param {string} path @param {RequestInit} [options] */
const load = async (path, options) => (await request(path, options)).json();

/** @param {string} question @param {Record<string, any>} [parts] */
export const ask = (question, parts = {}) => load(address(`./api/${question}`, parts));

/** One host may serve several clusters under different paths. */
const CLUSTER = `cluster ${new URL("./", location.href).pathname}`;

/**
 * Puts the name of the cluster above the page, and above those that come.
 * @param {string | null} name null: as it was told last.
 */
export function nameCluster(name = localStorage.getItem(CLUSTER)) {
  if (name === null) return;
  /** @type {HTMLElement} */ (document.getElementById("cluster")).textContent = name;
  localStorage.setItem(CLUSTER, name);
}

/** What this visitor may do; asked anew by each page, since it changes when the node starts again. */
export const session = () => ask("session");

/** Shows that a request comes from one of the node's own pages. */
const proof = async () => ({ "X-Page-Token": (await session()).page_token });

/**
 * Changes something, and returns the sentence that says what has become of it.
 * @param {Record<string, any>} change
 */
export async function change(change) {
  const answer = await load("./api/change", {
    method: "POST", headers: { "Content-Type": "application/json", ...await proof() }, body: JSON.stringify(change),
  });
  return answer.message;
}

/**
 * The lines of a page, after a change to one of them if there is a body.
 * @param {{job: string, page: number}} page @param {string} [path] below the lines @param {Record<string, any>} [body]
 */
export async function lines({ job, page }, path = "", body) {
  const method = !body ? "GET" : /\d$/.test(path) ? "PUT" : "POST";
  const headers = { ...body && { "Content-Type": "application/json" }, ...await proof() };
  return (await load(`./v1/jobs/${job}/pages/${page}/lines${path}`, { method, headers, body: JSON.stringify(body) })).lines;
}

/** @param {string} path @param {File} file */
export async function upload(path, file) {
  return load(path, { method: "POST", headers: { "Content-Type": file.type || "application/octet-stream", ...await proof() }, body: file });
}

/**
 * Saves an answer as a file once all of it has arrived, so that neither an error nor a part is taken for the document.
 * @param {string} path @param {string} file
 */
export async function save(path, file) {
  const response = await request(path, { headers: await proof() });
  const content = await response.blob().catch(() => {
    throw new Complaint("The download was interrupted.", "Nothing was saved.");
  });
  const href = URL.createObjectURL(content);
  h("a", { href, download: file }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
  return response.headers.get("OCR-Warning");
}

/** The node says something at least twice as often while a page listens. */
const SILENCE = 45_000;

/**
 * Calls back with the overview now and at every change, also after this machine slept or the node was started again. A page that
 * nobody sees asks now and then instead: a browser has six connections to a node for all its tabs. Says above the page when the
 * node does not answer.
 * @param {(news: any) => void} onNews
 */
export function follow(onNews) {
  /** @type {EventSource | undefined} */
  let source;
  let heard = Date.now();
  let isAsking = false;
  const notice = /** @type {HTMLElement} */ (document.getElementById("notice"));
  const tell = (/** @type {boolean} */ isHere) => {
    notice.hidden = isHere;
    notice.textContent = isHere ? "" : "The node is not responding. Showing the last known data until it reconnects.";
  };
  const hear = (/** @type {any} */ news) => {
    heard = Date.now();
    tell(true);
    onNews(news);
  };
  const listen = () => {
    source?.close();
    source = new EventSource("./api/events");
    source.onmessage = (event) => hear(JSON.parse(event.data));
    source.onerror = () => tell(false);
  };
  const look = async () => {
    if (isAsking) return;
    isAsking = true;
    heard = Date.now();
    try {
      // Whoever has lost the token is sent to the form by this, not by events.
      hear(await ask("overview"));
      if (!document.hidden) listen();
    } catch {
      tell(false);
    }
    isAsking = false;
  };
  if (document.hidden) look(); else listen();
  document.addEventListener("visibilitychange", () => (document.hidden ? source?.close() : look()));
  setInterval(() => {
    // A connection may be dead without knowing it, and one that was refused does not come back.
    const isClosed = !document.hidden && source?.readyState === EventSource.CLOSED;
    if (isClosed || Date.now() - heard > SILENCE) look();
  }, 3_000);
}

let awaited = 0;

/**
 * Asks, less and less often and only while somebody sees the page, until the answer is another one. A later call ends this one.
 * @param {() => Promise<any>} question @param {any} known @param {(answer: any) => void} onOther
 */
export async function awaitOther(question, known, onOther) {
  const turn = ++awaited;
  for (let pause = 500; turn === awaited; pause = Math.min(pause * 1.25, 15_000)) {
    await new Promise((resolve) => setTimeout(resolve, pause));
    const answer = document.hidden ? known : await question().catch(() => known);
    if (turn === awaited && JSON.stringify(answer) !== JSON.stringify(known)) return onOther(answer);
  }
}

/**
 * Loads a page again now and then while somebody sees it.
 * @param {() => Promise<void>} load
 */
export function keepFresh(load) {
  setInterval(() => {
    if (!document.hidden) load().catch(() => {});
  }, 15_000);
}
