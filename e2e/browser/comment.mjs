// comment.mjs FILE URL: saves a picture of Assize's comment on a public Gitea pull request.
import { finish, newPage } from "./browser.mjs";

const [file, url] = process.argv.slice(2);
const page = await newPage({ width: 1280, height: 1600 });
await page.goto(url);
await page.locator(".timeline-item.comment", { hasText: "Assize:" }).first().screenshot({ path: file });
await finish();
