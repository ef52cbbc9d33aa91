// Keeps what was typed in a page's other forms when one of them is submitted.
import { announce, describe, fieldsOf, fill, findForm, formsOf, isSecret, rejectedAction, snapshot } from "./draft.js";

const key = "neighbours";

/** Fields, because a live update replaces their forms. */
const touched = new WeakSet();

/** @param {HTMLFormElement} form */
const touch = (form) => fieldsOf(form).forEach((field) => touched.add(field));

function resume() {
  if (location.pathname.startsWith("/login")) return;
  /** @type {import("./draft.js").Draft[]} */
  const drafts = JSON.parse(sessionStorage.getItem(key) ?? "[]");
  sessionStorage.removeItem(key);
  for (const draft of drafts.filter(({ user }) => user === document.body.dataset.user)) {
    const form = findForm(draft);
    if (form) {
      fill(form, draft);
      touch(form);
      const heading = form.closest(".card")?.querySelector("h2, summary")?.textContent;
      announce(`Your input in ${heading ? `“${heading}”` : "another form"} is kept, but not saved yet.`);
    } else if (describe(draft)) {
      announce("This input in another form of the previous page was not saved:").append(Object.assign(document.createElement("pre"), { textContent: describe(draft) }));
    }
  }
}

formsOf(rejectedAction).forEach(touch);
resume();
document.addEventListener("input", ({ target }) => target && touched.add(target));
addEventListener("submit", (event) => {
  if (event.defaultPrevented) return;
  const others = [...document.forms].filter((form) => form !== event.target && fieldsOf(form).some((field) => touched.has(field)));
  const losesSecret = others.flatMap(fieldsOf).some((field) => field.value && isSecret(field));
  if (losesSecret && !confirm("Another form on this page has a secret or a file that is not saved. Continue and enter it again later?")) {
    event.preventDefault();
    return;
  }
  const drafts = others.flatMap((form) => snapshot(form) ?? []);
  sessionStorage.setItem(key, JSON.stringify(drafts));
});
