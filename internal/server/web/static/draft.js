// Keeps a form's input in this tab while its user signs in again. Secrets are left out.

const key = "draft";

/** @typedef {{user: string, page: string, action: string, index: number, stack: string, fields: [string, string][], secrets: string[], interrupted?: boolean}} Draft */
/** @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Field */

/** @type {HTMLFormElement | null} */
let edited = null;

/** @param {string} action */
export const formsOf = (action) => [...document.forms].filter((form) => form.getAttribute("action") === action);

/** @param {HTMLFormElement} form */
const stackOf = (form) => form.querySelector("[name=stack_id]")?.getAttribute("value") ?? "";

/**
 * Finds a draft's form, also after its stack was renamed, but not on another stack that has taken its name.
 * @param {Draft} draft
 */
export function findForm(draft) {
  if (!draft.stack) return formsOf(draft.action)[draft.index];
  const ending = `/${draft.action.split("/").slice(5).join("/")}`; // after /orgs/ORG/stacks/STACK
  return [...document.forms].filter((form) => stackOf(form) === draft.stack && form.getAttribute("action")?.endsWith(ending))[draft.index];
}

/**
 * Returns the inputs, and the values as of when the page was opened, with which the server detects later changes.
 * @param {HTMLFormElement} form
 */
export function fieldsOf(form) {
  const all = /** @type {Field[]} */ ([...form.querySelectorAll("input[name], textarea[name], select[name]")]);
  return all.filter((field) => field.type !== "hidden" || field.name === "loaded");
}

/** @param {Field} field */
export function isSecret(field) {
  const checkbox = field.dataset.secretIf;
  return field.matches("[type=password], [type=file], [data-secret]") || Boolean(checkbox && field.form?.querySelector(`[name="${checkbox}"]:checked`));
}

/**
 * @param {HTMLFormElement | null} form
 * @returns {Draft | null}
 */
export function snapshot(form) {
  const { user } = document.body.dataset;
  const action = form?.getAttribute("action");
  if (!user || !form || !action || form.getAttribute("method") !== "post" || fieldsOf(form).length === 0) return null;
  const filled = fieldsOf(form).filter((field) => field.value && !field.matches("[type=checkbox]:not(:checked)"));
  return {
    user,
    page: location.pathname,
    action,
    index: formsOf(action).indexOf(form),
    stack: stackOf(form),
    fields: filled.filter((field) => !isSecret(field)).map((field) => [field.name, field.value]),
    secrets: filled.filter(isSecret).map((field) => field.name),
  };
}

/** @param {HTMLFormElement | null} form */
function save(form) {
  const draft = snapshot(form);
  if (draft) sessionStorage.setItem(key, JSON.stringify(draft));
}

/** Saves the form that was last typed in, before a live update leaves for the sign-in page. */
export function saveEditedForm() {
  save(edited?.isConnected ? edited : document.activeElement?.closest("form") ?? null);
}

/** @param {string} text */
export function announce(text) {
  const notice = Object.assign(document.createElement("div"), { className: "alert warn", role: "status", textContent: text });
  document.getElementById("offline")?.after(notice);
  return notice;
}

/** @param {Draft} draft */
export const describe = (draft) => draft.fields.filter(([name]) => name !== "loaded").map(([name, value]) => `${name}: ${value}`).join("\n");

/** @param {Draft} draft */
function restore(draft) {
  const form = findForm(draft);
  if (!form) {
    const text = describe(draft);
    if (text) announce("Your session ended before this was saved, and its form is no longer here:").append(Object.assign(document.createElement("pre"), { textContent: text }));
    return;
  }
  fill(form, draft);
  announce(`Your session ended before the form was saved. Your input is restored${draft.secrets.length ? ", except for secrets and files" : ""}: check it and submit it again.`);
}

/**
 * @param {HTMLFormElement} form
 * @param {Draft} draft
 */
export function fill(form, draft) {
  for (const field of fieldsOf(form).filter((field) => field.type !== "file")) {
    const values = draft.fields.filter(([name]) => name === field.name).map(([, value]) => value);
    if (field instanceof HTMLInputElement && field.type === "checkbox") field.checked = values.includes(field.value);
    else field.value = values[0] ?? "";
  }
  form.closest("details")?.setAttribute("open", "");
  // An empty secret would be saved as such, or keep the value that the user meant to replace.
  const lost = new Set(Array.from(draft.secrets));
  for (const field of fieldsOf(form)) if (lost.has(field.name) && field.checkVisibility()) field.required = true;
}

/** A draft is dropped at the next page, unless that is the sign-in page. */
function resume() {
  /** @type {Draft | null} */
  const draft = JSON.parse(sessionStorage.getItem(key) ?? "null");
  if (!draft) return;
  if (location.pathname.startsWith("/login")) {
    sessionStorage.setItem(key, JSON.stringify({ ...draft, interrupted: true }));
    return;
  }
  sessionStorage.removeItem(key);
  if (draft.interrupted && draft.user === document.body.dataset.user && (draft.page === location.pathname || (draft.stack && findForm(draft)))) restore(draft);
}

// A rejected form is shown at its action, which a reload or a sign-in cannot return to.
const page = document.querySelector("[data-form-page]")?.getAttribute("data-form-page");
export const rejectedAction = page ? location.pathname : "";
if (page) history.replaceState(null, "", page);

resume();
document.addEventListener("input", ({ target }) => {
  if (target instanceof Element) edited = target.closest("form[method=post]") ?? edited;
});
addEventListener("submit", (event) => {
  if (!event.defaultPrevented && event.target instanceof HTMLFormElement) save(event.target);
});
