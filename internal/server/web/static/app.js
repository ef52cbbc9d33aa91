// Behaviour shared by all pages. Forms and links work without it.
import "./draft.js";
import "./neighbours.js";
import { refresh } from "./live.js";

const pollInterval = 3000;
const doubleClickTime = 1000;

/** @type {{form: EventTarget | null, at: number}} */
let submitted = { form: null, at: 0 };

function switchTheme() {
  const { dataset } = document.documentElement;
  const dark = dataset.theme ? dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = dark ? "light" : "dark";
  localStorage.setItem("theme", dataset.theme);
}

/** @param {Element} button */
async function copy(button) {
  const text = button.previousElementSibling?.textContent ?? "";
  button.textContent = await navigator.clipboard.writeText(text).then(() => "Copied", () => "Copy failed");
  setTimeout(() => (button.textContent = "Copy"), 1500);
}

/** @param {Element | null} except */
function closeMenus(except) {
  for (const menu of document.querySelectorAll(".menu[open]")) {
    if (menu.contains(except)) continue;
    if (menu.contains(document.activeElement)) menu.querySelector("summary")?.focus();
    menu.removeAttribute("open");
  }
}

async function poll() {
  const url = document.querySelector("[data-poll]")?.getAttribute("data-poll");
  if (typeof url !== "string") return;
  const start = performance.now();
  if (!document.hidden) await refresh(url || location.href);
  setTimeout(poll, Math.max(pollInterval, Math.min(30_000, 10 * (performance.now() - start)))); // spares a slow server
}

document.addEventListener("click", ({ target }) => {
  if (!(target instanceof Element)) return;
  closeMenus(target);
  if (target.matches("[data-switch-theme]")) switchTheme();
  if (target.matches("[data-copy]")) copy(target);
});

document.addEventListener("submit", (event) => {
  const question = event.submitter?.closest("[data-confirm]")?.getAttribute("data-confirm");
  const repeated = event.target === submitted.form && event.timeStamp - submitted.at < doubleClickTime;
  if (repeated || (question && !confirm(question))) event.preventDefault();
  else submitted = { form: event.target, at: performance.now() };
});

document.addEventListener("keydown", (event) => {
  if (event.key === "Escape") closeMenus(null);
  const search = document.querySelector("input[type=search]");
  if (event.key === "/" && search instanceof HTMLElement && !document.activeElement?.matches("input, textarea, select")) {
    event.preventDefault();
    search.focus();
  }
});

// Reloading a new token's page would post the form again and create another token.
const afterToken = document.getElementById("after-token");
if (afterToken instanceof HTMLAnchorElement) history.replaceState(null, "", afterToken.href);

// On a phone, the current entry may be outside its scrolling navigation bar.
function revealCurrent() {
  for (const current of document.querySelectorAll("nav > [aria-current]")) {
    current.parentElement?.scrollBy(Math.max(0, current.getBoundingClientRect().right + 40 - innerWidth), 0);
  }
}
revealCurrent();
matchMedia("(width < 800px)").addEventListener("change", revealCurrent);

setTimeout(poll, pollInterval);

// A secret that must be entered again would block the form once another choice has hidden it.
document.addEventListener("change", ({ target }) => {
  if (!(target instanceof HTMLSelectElement) || !target.matches("[data-choice]")) return;
  for (const field of target.form?.querySelectorAll("[data-for] :is([type=password], [data-secret])") ?? []) field.removeAttribute("required");
});
