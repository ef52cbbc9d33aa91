// comment.mjs FILE URL: saves a picture of Assize's comment on a public Gitea pull request.
import { finish, newPage } from "./browser.mjs";

const [file, url] = process.argv.slice(2);
const page = await newPage({ width: 1280, height: 1600 });
page.removeAllListeners("console"); // Gitea's own messages, such as those about a slow start
await page.goto(url);
await page.locator(".timeline-item.comment > .content", { hasText: "Assize:" }).first().screenshot({ path: file });
await finish();
