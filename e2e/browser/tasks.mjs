// tasks.mjs FORGE_JSON SLACK_URL: does the ordinary tasks on an empty server, without the CLI.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { audit } from "./audit.mjs";
import { finish, newPage, press, see, signIn } from "./browser.mjs";

const forge = JSON.parse(readFileSync(process.argv[2], "utf8"));
const slack = process.argv[3];
const canary = "canary-5f1c9e7b2a";
const org = "/orgs/default";
const stack = `${org}/stacks/orders`;
const dir = mkdtempSync(join(tmpdir(), "assize-browser-"));
process.on("exit", () => rmSync(dir, { recursive: true }));

const page = await signIn(await newPage());
page.on("dialog", (dialog) => dialog.accept());

const follow = (name) => page.getByRole("link", { name, exact: true }).first().click();
const field = (name) => page.locator(`main [name="${name}"]:visible`).first();
const tick = (label) => page.getByLabel(label).first().check();
const saved = (text) => see(page, ".alert.good", text);
const unfold = (text) => page.locator("summary", { hasText: text }).evaluate((summary) => summary.parentElement.open || summary.click());

/** Reloads the page until background work has added an element. */
async function reloadUntil(selector, hasText) {
  const deadline = Date.now() + 120_000;
  while (!(await page.locator(selector, { hasText }).count())) {
    assert.ok(Date.now() < deadline, `${page.url()} never shows ${hasText}`);
    await page.waitForTimeout(200);
    await page.reload();
  }
}

async function fill(values) {
  for (const [name, value] of Object.entries(values)) await field(name).fill(value);
}

/** Audits the page, without the sidebar that the other journey audits. */
async function check(name) {
  assert.ok(!(await page.content()).includes(canary), `${name} shows a secret`);
  await audit(page, `task-${name}`, [".sidebar"]);
}

/** Returns the path of a .tar.gz with one file. */
function archive(name, content) {
  writeFileSync(join(dir, name), content);
  execFileSync("tar", ["czf", "source.tar.gz", name], { cwd: dir });
  return join(dir, "source.tar.gz");
}

async function createProjectAndStack() {
  await see(page, "#checklist", "Add your first stack");
  await check("checklist");
  await follow("Projects");
  await unfold("New project");
  await fill({ name: "shop" });
  await press(page, "Create project");
  await saved("Project created");
  await follow("Overview");
  await follow("Create a stack");
  await fill({ name: "draft" });
  await press(page, "Create stack");
  await follow("Settings");
  await fill({ name: "orders", tags: "team=shop" });
  await field("project").selectOption({ label: "shop" });
  await field("directory").fill("unsaved");
  await press(page, "Save details");
  await saved("Stack renamed");
  // The neighbouring form keeps its input once, although the rename changed its address.
  await see(page, ".alert.warn", "“Runs and approvals” is kept, but not saved yet");
  assert.equal(await field("directory").inputValue(), "unsaved");
  await page.goto(`${stack}/settings`);
  assert.equal(await field("directory").inputValue(), "");
}

/** Sets the tool's version and drift checks in a session that ends, while a colleague changes the same form. */
async function changeSettings() {
  const colleague = await signIn(await newPage(), `${stack}/settings`);
  await colleague.getByLabel("Required approvals").fill("1");
  await colleague.getByLabel("author cannot give a required approval").uncheck();
  await press(colleague, "Save settings");
  await see(colleague, ".alert.good", "Settings saved");
  await colleague.close();

  await field("mode").selectOption("remote");
  await fill({ version: /v(\d+\.\d+)/.exec(execFileSync("tofu", ["version"], { encoding: "utf8" }))[1] });
  await tick("Check for drift regularly");
  await submitSignedOut("Save settings");
  // The browser logs the status of a refused form as an error.
  await page.route("**/settings", async (route) => route.fulfill({ response: await route.fetch(), status: 200 }), { times: 1 });
  await press(page, "Save settings");
  await see(page, ".unseen", "Required approvals: from 0 to 1");
  await check("conflict");
  await press(page, "Save settings");
  await saved("Settings saved");
  assert.deepEqual([await field("required").inputValue(), await field("mode").inputValue(), await field("drift").isChecked()], ["1", "remote", true]);
}

async function submitSignedOut(button) {
  await page.context().clearCookies();
  await press(page, button);
  await see(page, ".alert", "nothing was saved");
  assert.ok(!(await page.evaluate(() => JSON.stringify(sessionStorage))).includes(canary));
  await page.getByLabel("API token").fill(process.env.ASSIZE_API_KEY);
  await page.keyboard.press("Enter");
  await see(page, ".alert.warn", "Your input is restored");
}

async function addVariables() {
  await follow("Variables");
  await fill({ key: "API_TOKEN", value: canary });
  await field("category").selectOption("env");
  await tick("Sensitive");
  await submitSignedOut("Save variable");
  assert.deepEqual([await field("key").inputValue(), await field("value").inputValue()], ["API_TOKEN", ""]);
  assert.ok(await field("value").evaluate((input) => input.validity.valueMissing));
  await fill({ value: canary });
  await press(page, "Save variable");
  await saved("Variable added");
}

async function addVariableSet() {
  await follow("Variable sets");
  await fill({ name: "defaults" });
  await press(page, "Create variable set");
  await fill({ key: "size", value: "small" });
  await press(page, "Save variable");
  await saved("Variable added");
  await tick("shop");
  await press(page, "Save variable set");
  await saved("Variable set saved");
  await check("variable-set");
}

async function publishModule() {
  await follow("Modules");
  await follow("Publish or manage");
  await fill({ name: "database", provider: "generic", number: "1.0.0" });
  await field("archive").setInputFiles(archive("main.tf", `variable "size" {}\nresource "terraform_data" "main" { input = var.size }`));
  await press(page, "Publish version");
  await saved("Module version published");
  await check("registry");
  return page.textContent(".command pre");
}

async function attachPolicy() {
  await follow("Policy sets");
  await unfold("New policy set");
  await fill({ name: "capacity" });
  await press(page, "Create policy set");
  const rule = { id: "size", level: "deny", type: "terraform_data", path: "input", op: "not_matches", value: "huge", message: "too big" };
  await page.setInputFiles("#upload input[type=file]", archive("rules.json", JSON.stringify([rule])));
  await press(page, "Publish version");
  await see(page, "#publication", "ready to attach");
  await unfold("Attach to the organisation or a project");
  await field("target").selectOption({ label: "Project: shop" });
  await press(page, "Attach policy");
  await saved("ttached");
}

async function addColleague() {
  await page.goto(`${org}/teams`);
  await unfold("New team");
  await fill({ name: "shoppers" });
  await press(page, "Create team");
  await saved("Team created");
  await page.goto(`${org}/members`);
  await unfold("Create a user");
  await fill({ name: "ann" });
  await tick("shoppers");
  await press(page, "Create user");
  await see(page, "h1", "User created");
  await page.goto(`${org}/members`);
  await unfold("Invite a member");
  await fill({ email: "bob@example.test" });
  await press(page, "Invite");
  await saved("Invitation created");
  await page.goto(`${org}/roles`);
  await unfold("Grant a role");
  await field("holder").selectOption({ label: "shoppers" });
  await field("role").selectOption("applier");
  await field("project").selectOption({ label: "Project: shop" });
  await press(page, "Grant role");
  await saved("Role granted");
}

async function notifySlack() {
  await page.goto(stack);
  await follow("Notifications");
  await check("new-notification");
  await fill({ name: "Deployments", url: `${slack}/${canary}` });
  await press(page, "Save notification");
  await press(page, "Send test message");
  await saved("Test message delivered");
  assert.ok(!(await page.content()).includes(canary));
}

/** The first run fails for lack of a variable, and its retry is applied. */
async function applyFirstRun(moduleBlock) {
  await follow("Overview");
  await follow("Open the stack");
  await unfold("New run");
  const configuration = ['variable "size" {}', 'resource "random_pet" "name" {}', moduleBlock.replace("}", "  size = var.size\n}")];
  await field("archive").setInputFiles(archive("main.tf", configuration.join("\n")));
  await check("new-run");
  await press(page, "Start run");
  await see(page, "#retry", "Retry");
  const failed = page.url();
  await page.getByLabel("Add a comment").fill("It needs a size");
  await submitSignedOut("Comment");
  await press(page, "Comment");
  await see(page, ".timeline", "It needs a size");
  await addVariableSet();
  await page.goto(failed);
  await press(page, "Retry");
  await see(page, "#approve", "Approve and apply");
  await follow("Overview");
  await follow("Review the plan");
  await press(page, "Approve and apply");
  await see(page, ".verdict h2", "Applied");
  await page.goto(`${stack}/resources`);
  await check("resources");
  return page.locator(".resource summary code.muted").first().textContent();
}

async function applyRepositoryStack() {
  await follow("Repositories");
  await follow("Add GitLab, Gitea or an existing App");
  await field("kind").selectOption("github");
  await fill({ name: "github", url: forge.url, app_id: String(forge.app_id), private_key: forge.private_key, webhook_secret: forge.webhook_secret });
  await check("forge");
  await press(page, "Add forge");
  await saved("Forge added");
  await fill({ name: "acme/infra" });
  await press(page, "Connect repository");
  await saved("Repository connected");
  await page.goto(`${org}/modules`);
  await reloadUntil("summary", "modules/zone");
  await follow("Stacks");
  await follow("dns");
  await unfold("New run");
  await press(page, "Start run");
  await see(page, "#apply-rollout", "Apply 1 stack");
  await check("rollout");
  await press(page, "Apply 1 stack");
  await see(page, ".verdict h2", "Applied 1 stack");
}

async function explore(resourceID) {
  const search = async (path, values) => {
    await page.goto(`${org}/explorer${path}`);
    await fill(values);
    await press(page, "Search");
    await page.waitForURL(/q=/);
  };
  await search("", { q: resourceID });
  await reloadUntil("tbody tr", "orders");
  await check("search");
  for (const [q, version] of [["hashicorp/random", /\d+\.\d+\.\d+/], ["database/generic", "1.0.0"]]) {
    await search("/versions", { q });
    await reloadUntil("tbody tr", version);
    await follow("1 stack");
    await see(page, "tbody tr", "orders");
  }
  await search("/changes", { since: new Date(Date.now() - 7 * 24 * 3600_000).toISOString().slice(0, 10) });
  await reloadUntil("tbody tr", "random_pet.name");
  await see(page, "tbody tr", "Approved by admin");
  await check("changes");
}

async function destroy() {
  await page.goto(stack);
  await unfold("New run");
  await field("mode").selectOption("destroy");
  await press(page, "Start run");
  await fill({ stack_name: "orders" });
  await page.click("#approve");
  await see(page, ".verdict h2", "Applied");
}

await createProjectAndStack();
await changeSettings();
await addVariables();
const moduleBlock = await publishModule();
await attachPolicy();
await addColleague();
await notifySlack();
const resourceID = await applyFirstRun(moduleBlock);
await applyRepositoryStack();
await explore(resourceID);
await destroy();
await finish();
