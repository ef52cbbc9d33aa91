// The run page: live status, logs, apply progress and search.
import { refresh } from "./live.js";
import { LogView } from "./log.js";
import { Progress } from "./progress.js";
import { follow } from "./stream.js";

const { url = "", tab = "", version = "", final } = document.getElementById("run")?.dataset ?? {};
const logElement = document.getElementById("log");
const log = logElement && new LogView(logElement);
const query = new URLSearchParams(location.search);
query.set("tab", tab); // the default tab changes with the run's status
let followingApply = false;
let timer = 0;

/** @param {number} delay in milliseconds; a later call replaces an earlier one */
function scheduleRefresh(delay) {
  clearTimeout(timer);
  timer = setTimeout(async () => {
    if (!(await refresh(`${url}?${query}`))) scheduleRefresh(2000);
  }, delay);
}

async function followApply() {
  if (followingApply || !document.querySelector("[data-granted]")) return;
  followingApply = true;
  const progress = new Progress();
  await follow(`${url}/logs/apply/events`, "0", (text) => {
    progress.append(text);
    if (tab === "apply") log?.append(text);
  });
  progress.render(true);
}

/** Leaves the log for the diff, unless the reader chose the log or is writing. */
function showPlanWhenReady() {
  const chosen = new URLSearchParams(location.search).has("tab");
  const writing = [...document.querySelectorAll("textarea")].some((field) => field.value);
  if (tab === "plan" && !chosen && !writing && document.querySelector("#run[data-planned]")) location.replace(url);
}

document.getElementById("search")?.addEventListener("input", ({ target }) => {
  if (!(target instanceof HTMLInputElement)) return;
  query.set("q", target.value);
  query.delete("from");
  history.replaceState(null, "", `${url}?${query}`);
  scheduleRefresh(150);
});

const expand = document.getElementById("expand");
expand?.addEventListener("click", () => {
  const open = expand.textContent === "Expand all";
  for (const item of document.querySelectorAll(".item, .folded")) item.toggleAttribute("open", open);
  expand.textContent = open ? "Collapse all" : "Expand all";
});

// After a rejected form, the address is that of its action.
history.replaceState(null, "", url + location.search + location.hash);
document.addEventListener("refreshed", followApply);
document.addEventListener("refreshed", showPlanWhenReady);
followApply();
if (tab === "plan") follow(`${url}/logs/plan/events`, "0", (text) => log?.append(text));
if (final === undefined) {
  follow(`${url}/events`, version, (stage) => {
    document.getElementById("announcement")?.replaceChildren(`Run status: ${stage.replaceAll("_", " ")}`);
    scheduleRefresh(30);
  });
}
