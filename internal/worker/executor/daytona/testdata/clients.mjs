// Checks the backend's recorded requests and the fake against Daytona's published clients.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { require } from "../../../../../tools/web/require.mjs";

const control = require("@daytonaio/api-client");
const toolbox = require("@daytonaio/toolbox-api-client");
const ts = require("typescript");
const { url, key, traffic } = JSON.parse(readFileSync(0, "utf8"));
const _ = undefined;
const typed = []; // pairs of a TypeScript type and a JSON document

// For each operation: its client, and its arguments given the recorded path, query and body.
const operations = {
  createSandbox: ["SandboxApi", (r) => [r.body]],
  getSandbox: ["SandboxApi", (r) => [r.path[2]]],
  listSandboxes: ["SandboxApi", (r) => [_, _, r.query.get("limit"), _, _, r.query.get("labels")]],
  stopSandbox: ["SandboxApi", (r) => [r.path[2], _, true]],
  deleteSandbox: ["SandboxApi", (r) => [r.path[2]]],
  uploadFile: ["FileSystemApi", (r) => [r.query.get("path"), new Blob([])]],
  executeCommand: ["ProcessApi", (r) => [r.body]],
  createSession: ["ProcessApi", (r) => [r.body]],
  getSession: ["ProcessApi", (r) => [r.path[3]]],
  sessionExecuteCommand: ["ProcessApi", (r) => [r.path[3], r.body]],
};

async function compareRequest(e) {
  const [api, toArguments] = operations[e.Operation];
  const ours = new URL(e.URL.replace(/^\/(api|toolbox\/\w+)/, ""), url);
  const body = e.ContentType === "application/json" ? JSON.parse(e.Request) : _;
  const args = toArguments({ path: ours.pathname.split("/"), query: ours.searchParams, body });
  const module = api === "SandboxApi" ? "control" : "toolbox";
  const theirs = await { control, toolbox }[module][api + "AxiosParamCreator"]()[e.Operation](...args);
  assert.equal(`${e.Method} ${ours.pathname}${ours.search}`, `${theirs.options.method} ${theirs.url}`);
  assert.equal(e.ContentType.split(";")[0], theirs.options.headers["Content-Type"] ?? "");
  if (theirs.options.data instanceof FormData) {
    const form = await new Response(e.Request, { headers: { "Content-Type": e.ContentType } }).formData();
    assert.deepEqual([...form.keys()], [...theirs.options.data.keys()]);
  }
  const method = `${module}.${api}["${e.Operation}"]`;
  if (body) typed.push([`Parameters<${method}>[${args.indexOf(body)}]`, e.Request]);
  if (e.Response && e.Status < 300) typed.push([`Awaited<ReturnType<${method}>>["data"]`, e.Response]);
}

async function driveFake() {
  const sandboxes = new control.SandboxApi(new control.Configuration({ basePath: url, accessToken: key, baseOptions: { proxy: false } }));
  const { data: box } = await sandboxes.createSandbox({ name: "client", target: "eu", labels: { a: "b" } });
  const reach = async (state) => {
    while ((await sandboxes.getSandbox(box.id)).data.state !== state);
  };
  await reach("started");
  const { data: list } = await sandboxes.listSandboxes(_, _, _, _, _, '{"a":"b"}');
  assert.equal(list.items[0].id, box.id);
  typed.push(["control.ListSandboxesResponse", JSON.stringify(list)]);

  const baseOptions = { proxy: false, headers: { Authorization: `Bearer ${key}` } };
  const inside = new toolbox.Configuration({ basePath: `${box.toolboxProxyUrl}/${box.id}`, baseOptions });
  const shell = new toolbox.ProcessApi(inside);
  const home = (await shell.executeCommand({ command: "pwd" })).data.result.trim();
  await new toolbox.FileSystemApi(inside).uploadFile(`${home}/script`, new Blob(["exit 3"]));
  await shell.createSession({ sessionId: "s" });
  await shell.sessionExecuteCommand("s", { command: "sh script", runAsync: true });
  let code;
  while (code === _) code = (await shell.getSession("s")).data.commands[0].exitCode;
  assert.equal(code, 3);

  await sandboxes.stopSandbox(box.id);
  await reach("stopped");
  await sandboxes.deleteSandbox("client");
  await assert.rejects(reach("destroyed"), { status: 404 });
}

// The compiler reports missing, unknown and mistyped fields. The last two lines show that it does.
function checkTypes() {
  const file = `${process.argv[2]}/traffic.ts`;
  const path = (name) => JSON.stringify(require.resolve(`@daytonaio/${name}`));
  const lines = [
    `import * as control from ${path("api-client")};`,
    `import * as toolbox from ${path("toolbox-api-client")};`,
    ...typed.map(([type, json]) => `(${json}) satisfies ${type};`),
    `// @ts-expect-error\n({ "region": "us" }) satisfies Parameters<control.SandboxApi["createSandbox"]>[0];`,
    `// @ts-expect-error\n({}) satisfies Awaited<ReturnType<toolbox.ProcessApi["getSession"]>>["data"];`,
  ];
  writeFileSync(file, lines.join("\n"));
  const program = ts.createProgram([file], { strict: true, skipLibCheck: true, types: [], lib: ["lib.es2020.d.ts"] });
  assert.deepEqual(ts.getPreEmitDiagnostics(program).map((d) => ts.flattenDiagnosticMessageText(d.messageText, "\n")), []);
}

assert.deepEqual(new Set(traffic.map((e) => e.Operation)), new Set(Object.keys(operations)));
for (const exchange of traffic) await compareRequest(exchange);
await driveFake();
checkTypes();
