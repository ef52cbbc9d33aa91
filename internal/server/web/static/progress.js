// Derives each resource's progress from the apply log.
import { stripColours } from "./log.js";

const address = String.raw`^((?:[^\s"]|"(?:[^"\\]|\\.)*")+)( \(deposed object \w+\))?`;
const started = new RegExp(String.raw`${address}: (?:Still )?(creating|modifying|destroying|reading|importing)\.\.\.(?:.*?(\w+) elapsed)?`, "i");
const completed = new RegExp(String.raw`${address}: (Creation|Modifications|Destruction|Read|Import) complete(?: after (\w+))?`);
/** @type {Record<string, string>} */
const results = { Creation: "Created", Modifications: "Modified", Destruction: "Destroyed", Read: "Read", Import: "Imported" };
const rowsMax = 200;
const lineMax = 2000;

/**
 * @param {string} tag
 * @param {string} className
 * @param {(Node | string)[]} children
 */
function element(tag, className, ...children) {
  const created = Object.assign(document.createElement(tag), { className });
  created.append(...children);
  return created;
}

export class Progress {
  /** @type {Map<string, {status: string, time: string, done: boolean}>} */
  #resources = new Map();
  #line = "";

  /** @param {string} text */
  append(text) {
    const lines = (this.#line + text).split("\n").map((line) => line.slice(0, lineMax));
    this.#line = lines.pop() ?? "";
    for (const line of lines.map(stripColours)) {
      const match = completed.exec(line) ?? started.exec(line);
      if (!match) continue;
      const [, resource, deposed = "", verb, time = ""] = match;
      const done = verb in results;
      // The tools name a deposed object when they start to destroy it, but not when they finish.
      const name = deposed || verb === "Destruction" && this.#resources.get(`${resource} (deposed)`)?.done === false ? `${resource} (deposed)` : resource;
      this.#resources.set(name, { status: results[verb] ?? verb[0].toUpperCase() + verb.slice(1), time, done });
    }
    this.render(false);
  }

  /** @param {boolean} ended whether the log is complete */
  render(ended) {
    const all = [...this.#resources].reverse().sort(([, a], [, b]) => Number(a.done) - Number(b.done));
    const open = all.filter(([, resource]) => !resource.done).length;
    const rows = all.slice(0, rowsMax).map(([name, { status, time, done }]) => {
      const badge = !done && ended ? element("span", "badge dot bad", "Unfinished") : element("span", `badge dot ${done ? "good" : "busy"}`, status);
      return element("li", "row", element("code", "", name), element("small", "push", time), badge);
    });
    const rest = open ? `, ${open} ${ended ? "unfinished" : "in progress"}` : "";
    document.getElementById("progress-count")?.replaceChildren(`${all.length - open} complete${rest}`);
    document.getElementById("progress-list")?.replaceChildren(...rows);
    document.getElementById("progress")?.toggleAttribute("hidden", all.length === 0);
  }
}
