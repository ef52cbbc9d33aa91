// pages.mjs PATH...: audits pages as the user of ASSIZE_API_KEY.
import { audit } from "./audit.mjs";
import { finish, newPage, signIn } from "./browser.mjs";

const page = await signIn(await newPage());
for (const path of process.argv.slice(2)) {
  await page.goto(path);
  await audit(page, path.slice(1).replace(/\W+/g, "-"));
}
await finish();
