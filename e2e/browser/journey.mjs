// Takes a change from policy to apply in the browser, then audits every page. Run it with demo/ui.sh.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { audit, crawl } from "./audit.mjs";
import { finish, newPage, phone, press, see, server, signIn } from "./browser.mjs";

const dir = mkdtempSync(join(tmpdir(), "assize-browser-"));
process.on("exit", () => rmSync(dir, { recursive: true }));
const markup = "<img src=x>";
const canary = "canary-5f1c9e7b2a";
const assize = (command) => execFileSync("assize", command.split(" "), { encoding: "utf8", stdio: "pipe" }).trim();

/** Loses the first upload, then hides the build's result until automatic checks pause. */
async function publishSlowly(page) {
  await page.route("**/versions", (route) => route.fulfill({ status: 204 }), { times: 1 });
  const keys = [];
  page.on("request", (request) => request.url().endsWith("/versions") && keys.push(request.headers()["idempotency-key"]));
  await press(page, "Publish version");
  await see(page, "#publication", "not confirmed");

  let refreshes = 0;
  await page.route(page.url(), (route) => route.fulfill({ body: String(++refreshes) }));
  await page.evaluate(() => {
    window.realTimeout = setTimeout.bind(window);
    window.setTimeout = (run) => window.realTimeout(run);
  });
  await press(page, "Publish version");
  await see(page, "#publication", "checks are paused");
  assert.equal(refreshes, 1 + 12);
  assert.ok(keys[0] && keys[0] === keys[1], `a retry must reuse its key: ${keys}`);

  await page.unrouteAll();
  await page.evaluate(() => void (window.setTimeout = window.realTimeout));
  await press(page, "Refresh status");
  await see(page, "#publication", "ready to attach");
}

async function publishAndAttach(page) {
  const rule = { id: "size", level: "deny", address: "terraform_data.database", path: "input.size", op: "in", value: ["small"], message: `too big ${markup}` };
  writeFileSync(join(dir, "rules.json"), JSON.stringify([rule]));
  execFileSync("tar", ["czf", "policy.tar.gz", "rules.json"], { cwd: dir });
  await page.getByRole("link", { name: "Policy sets" }).click();
  await page.locator("summary", { hasText: "New policy set" }).click();
  await page.fill("input[name=name]", "capacity");
  await press(page, "Create policy set");
  await page.waitForURL(/policy-sets\/./);
  await page.setInputFiles("#upload input[type=file]", join(dir, "policy.tar.gz"));
  await publishSlowly(page);
  await page.goto("/orgs/acme/stacks/orders/policies");
  await page.selectOption("select[name=version]", await page.locator("option", { hasText: "capacity" }).getAttribute("value"));
  await page.selectOption("select[name=enforcement]", "soft_mandatory");
  await press(page, "Attach policy");
  await see(page, ".alert.good", "ttached");
  await page.getByRole("link", { name: "Detach" }).click();
  await see(page, "button:focus", "Confirm detach");
}

/** Starts tofu apply, whose prompts stay unanswered. */
async function startApply() {
  const { host } = new URL(server);
  writeFileSync(join(dir, "main.tf"), `
    terraform {
      cloud {
        hostname     = "${host}"
        organization = "acme"
        workspaces { name = "orders" }
      }
    }
    resource "terraform_data" "database" { input = { size = "huge", note = "${markup}", password = sensitive("${canary}") } }
    resource "terraform_data" "cache" {}
  `);
  const options = { cwd: dir, env: { ...process.env, TF_INPUT: "1", SSL_CERT_FILE: process.env.ASSIZE_CA, [`TF_TOKEN_${host}`]: process.env.ASSIZE_API_KEY } };
  execFileSync("tofu", ["init"], options);
  const tofu = spawn("tofu", ["apply", "-no-color"], { ...options, stdio: ["pipe", "pipe", "inherit"], timeout: 300_000, killSignal: "SIGKILL" });
  process.on("exit", () => tofu.kill("SIGKILL"));
  let output = "";
  tofu.stdout.on("data", (data) => (output += data));
  const closed = once(tofu, "close");
  const printed = async (pattern) => {
    while (!pattern.test(output)) {
      assert.ok(tofu.stdout.readable, `tofu ended without printing ${pattern}:\n${output}`);
      await Promise.race([once(tofu.stdout, "data"), closed]);
    }
    return pattern.exec(output)[0];
  };
  return { printed, closed };
}

async function review(page, tofu) {
  await see(page, ".item .line + .finding", `too big ${markup}`);
  assert.ok(!(await page.content()).includes(canary));
  await page.keyboard.press("/");
  await page.keyboard.type("huge");
  await page.locator(".item", { hasText: "terraform_data.cache" }).waitFor({ state: "detached" });
  await page.getByText("Override…").click();
  await page.getByLabel("Justification").fill("Capacity is reserved");
  assize(`run comment ${/run-\w+/.exec(page.url())[0].replace("-", "_")} -m ping`);
  await see(page, ".timeline", "ping"); // a live update must keep the form
  await audit(page, "run-override");
  await tofu.printed(/Do you want to override/);
  await press(page, "Override policy");
  await see(page, ".verdict", "Capacity is reserved");
  await tofu.printed(/Do you want to perform/);
  await press(page, "Approve and apply");
  await see(page, "#progress", "2 complete");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("Download evidence").click()]);
  assert.equal(JSON.parse(readFileSync(await download.path())).signatures.length, 1);
  await audit(page, "run-applied");
}

/** Cuts the log's stream inside a colour sequence, and expects the same text as without the cut. */
async function resumeLog(page, url) {
  const whole = await page.textContent("#log");
  const log = await (await page.request.get(`${url}/logs/plan`)).body();
  const cut = log.indexOf("[32m") + 2;
  const body = `id: ${cut}\ndata: ${JSON.stringify(log.subarray(0, cut).toString())}\n\n`;
  await page.route(/logs\/plan\/events/, (route) => route.fulfill({ contentType: "text/event-stream", body }), { times: 1 });
  await page.goto(`${url}?tab=plan`);
  await see(page, "#log", "This run needs 1 approval");
  assert.equal(await page.textContent("#log"), whole);
}

assize("stack create orders");
assize("stack set orders --approvals 1");
const reviewerToken = assize("member create reviewer");
assize("grant give maintainer reviewer --everywhere");

const author = await newPage();
await author.goto("/");
await audit(author, "sign-in");
await author.goto(process.env.SIGN_IN_LINK);
await audit(author, "sign-in-link");
await press(author, "Continue");
await publishAndAttach(author);

const tofu = await startApply();
const url = await tofu.printed(/https:\S+\/runs\/run-\w{32}/);
await author.goto(`${url}?tab=plan`);
await see(author, "#log .ansi-2", "+");
await see(author, "#log", markup);
await see(author, ".verdict", "does not allow approving your own run");
await review(await signIn(await newPage(phone), url, reviewerToken), tofu);
await see(author, ".verdict h2", "Applied");
await tofu.printed(/Apply complete! Resources: 2 added/);
assert.deepEqual(await tofu.closed, [0, null]);
assert.ok(!(await author.content()).includes(canary));
await resumeLog(author, url);

await author.goto("/orgs/acme/agent-pools");
await author.getByText("New agent pool").click();
await author.fill("input[name=name]", "private");
await press(author, "Create agent pool");
await see(author, "h1", "private");

await author.goto("/docs/guides/ci.md");
await audit(author, "manual-with-wide-tables");

const kinds = await crawl(author, url);
assert.ok(kinds.length >= 35 && ["org-agent-pools-id", "org-credentials-sandbox-aws"].every((kind) => kinds.includes(kind)), `missing pages: ${kinds}`);
await finish();
console.log(`ok: the browser journey and ${kinds.length} kinds of pages`);
