// Drives Chromium against the server in ASSIZE_SERVER_URL.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { require } from "../../tools/web/require.mjs";

export const server = process.env.ASSIZE_SERVER_URL;
export const desktop = { width: 1440, height: 900 };
export const phone = { width: 390, height: 844 };

/** Console errors and accessibility violations so far. */
const problems = [];

/** Prints a problem at once, and makes finish fail. */
export function report(problem) {
  problems.push(problem);
  console.error(problem);
}

// Chromium writes its certificate store and crash reports outside the profile.
const home = mkdtempSync(join(tmpdir(), "assize-browser-"));
process.on("exit", () => rmSync(home, { recursive: true, force: true, maxRetries: 5 }));

const browser = await require("playwright-core").chromium.launch({
  executablePath: fileURLToPath(new URL("../../.bin/e2e/chromium", import.meta.url)),
  env: { ...process.env, HOME: home, XDG_CONFIG_HOME: home, XDG_DATA_HOME: home },
  // In tests, pages live too briefly for optimising compilers to pay off.
  args: ["--disable-gpu", ...(process.argv[1].endsWith("bench.mjs") ? [] : ["--js-flags=--max-opt=1"]), "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"],
});

/** Opens a page with its own cookies. */
export async function newPage(viewport = desktop) {
  const page = await browser.newPage({ baseURL: server, ignoreHTTPSErrors: true, reducedMotion: "reduce", viewport });
  page.setDefaultTimeout(120_000);
  page.on("pageerror", (error) => report(`${page.url()}: ${error}`));
  page.on("console", (message) => {
    if (message.type() === "error") report(`${page.url()}: ${message.text()} (${message.location().url})`);
  });
  return page;
}

export const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
export const see = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

/** Visits a page while signed out, and signs in with the keyboard. */
export async function signIn(page, path = "/", token = process.env.ASSIZE_API_KEY) {
  await page.goto(path);
  await page.getByLabel("API token").fill(token);
  await page.keyboard.press("Enter");
  await page.waitForURL((url) => url.pathname !== "/login");
  return page;
}

/** Closes the browser, and fails if there were problems. */
export async function finish() {
  await browser.close();
  assert.ok(problems.length === 0, "see the problems above");
}
