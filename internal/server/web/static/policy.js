// Publishes a policy archive and follows its build. Messages are fixed text: they never
// quote the file's name or a server error.
import { refresh } from "./live.js";

const checkInterval = 2500;
const checkLimit = 12;

const uploadErrors = new Map([
  [401, "Your session has ended. Reload the page to sign in."],
  [403, "You do not have permission to publish this policy set."],
  [404, "This policy set no longer exists."],
  [413, "The archive is too large."],
  [422, "The file is not a valid .tar.gz source archive."],
]);

const form = document.getElementById("upload");
const input = form?.querySelector("input");
const publishButton = document.getElementById("publish");
const recheckButton = document.getElementById("recheck");
const setURL = form?.dataset.set ?? "";

let idempotencyKey = "";
let following = new AbortController();

/**
 * @param {string} tone
 * @param {string} text
 */
function report(tone, text) {
  const status = document.getElementById("publication");
  status?.setAttribute("class", `alert ${tone}`);
  if (status?.textContent !== text) status?.replaceChildren(text);
}

function stop() {
  following.abort();
  recheckButton?.toggleAttribute("hidden", true);
}

/** Checks the version that this browser session published last, until it is built or the checks run out. */
function follow() {
  stop();
  const number = sessionStorage.getItem(setURL);
  if (!number) return;
  const { signal } = (following = new AbortController());
  /** @param {number} left */
  const check = (left) => {
    if (signal.aborted) return;
    const status = document.getElementById(`version-${number}`)?.dataset.status;
    if (status === "published") {
      report("good", `Version ${number} is published and ready to attach.`);
    } else if (status === "failed") {
      report("bad", `Version ${number} failed to build. See its build details, then upload corrected source.`);
    } else if (left === 0) {
      report("warn", `Version ${number} is still pending. Automatic checks are paused.`);
      recheckButton?.removeAttribute("hidden");
    } else {
      report("info", `Version ${number} was accepted and is being built…`);
      const timer = setTimeout(() => refresh(setURL).then(() => check(left - 1)), checkInterval);
      signal.onabort = () => clearTimeout(timer);
    }
  };
  check(checkLimit);
}

/** @param {Event} event */
async function publish(event) {
  event.preventDefault();
  stop();
  // A retry of the same file reuses its key, so a lost response cannot publish twice.
  idempotencyKey ||= crypto.randomUUID();
  publishButton?.toggleAttribute("disabled", true);
  report("info", "Uploading…");
  let status = 0;
  try {
    const headers = { "Content-Type": "application/gzip", "Idempotency-Key": idempotencyKey, "X-Background": "1" };
    const response = await fetch(`${setURL}/versions`, { method: "POST", headers, body: input?.files?.[0] });
    status = response.status;
    if (status !== 202) throw new Error("upload rejected");
    sessionStorage.setItem(setURL, await response.text());
    await refresh(setURL);
    follow();
  } catch {
    report("bad", uploadErrors.get(status) ?? "The upload was not confirmed. Publish again to retry, or select the file again if it has changed.");
  }
  publishButton?.removeAttribute("disabled");
}

form?.addEventListener("submit", publish);
input?.addEventListener("change", () => (idempotencyKey = ""));
recheckButton?.addEventListener("click", follow);
addEventListener("pagehide", stop);
// Pages of older versions do not list the one that was published.
if (!new URLSearchParams(location.search).has("after")) addEventListener("pageshow", follow);
