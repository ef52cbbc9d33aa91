// VitePress settings that make the pages in docs/ read as they do on GitHub.
import { readFileSync } from "node:fs";
import { posix } from "node:path";

const repository = "https://github.com/assize-iac/assize";

/** Splits Markdown at the headings with this marker. The first part precedes them. */
function splitAt(marker, markdown) {
  return markdown.split(new RegExp(`^${marker} `, "m"));
}

function listPages(markdown) {
  return [...markdown.matchAll(/^- \[(.+?)\]\(([\w/-]+)\.md\)/gm)].map(([, text, page]) => ({ text, link: `/${page}` }));
}

/** Builds the navigation from the index: a group per heading, and an entry per list item. */
function sidebar() {
  const index = readFileSync(new URL("../index.md", import.meta.url), "utf8");
  return splitAt("##", index).slice(1).map((section, i) => {
    const [start, ...groups] = splitAt("###", section);
    return {
      text: section.split("\n")[0],
      collapsed: i > 0,
      items: [...listPages(start), ...groups.map((group) => ({ text: group.split("\n")[0], items: listPages(group) }))],
    };
  });
}

/** Points links to files other than pages at the repository. */
function resolveLink(href, page) {
  if (/^(\w+:|#)/.test(href)) return href;
  const path = posix.join("docs", posix.dirname(page), href);
  if (/^docs\/.*\.md(#|$)/.test(path)) return href.replace("README.md", "index.md");
  return `${repository}/blob/main/${path}`;
}

function adaptMarkdown(md) {
  md.core.ruler.push("assize", ({ tokens, env }) => {
    for (const token of tokens.flatMap((block) => [block, ...(block.children ?? [])])) {
      // The theme styles only fenced blocks, and Vue would evaluate {{ }} in inline code.
      if (token.type === "code_block") token.type = "fence";
      if (token.type === "code_inline") token.attrSet("v-pre", "");
      if (token.type === "link_open") token.attrSet("href", resolveLink(token.attrGet("href"), env.relativePath ?? ""));
    }
  });
}

export default {
  title: "Assize",
  description: "Plan, check and apply OpenTofu and Terraform stacks",
  base: process.env.DOCS_BASE || "/",
  head: [["link", { rel: "icon", href: "data:," }]],
  markdown: {
    anchor: { slugify: (heading) => heading.toLowerCase().replace(/[^\p{L}\d _-]/gu, "").replaceAll(" ", "-") },
    attrs: { disable: true },
    languageAlias: { rego: "hcl" }, // the highlighter has no Rego grammar
    config: adaptMarkdown,
  },
  themeConfig: {
    sidebar: sidebar(),
    nav: [{ text: "Source", link: repository }],
    search: { provider: "local", options: { detailedView: true, miniSearch: { searchOptions: { combineWith: "AND" } } } },
  },
};
