/**
 * The configuration of VitePress. `main.ts` copies it into the folder of the pages, and Node runs it
 * there. The pages are written for GitHub, so this file makes VitePress read them as GitHub does.
 * @module
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import process from "node:process";

const SOURCE = new URL("../", import.meta.url);
const BASE = posix.join("/", process.env.SITE_BASE ?? "", "/");
/** The prompt of a command in a `console` block, with or without the name of a host. */
const PROMPT = /^[\w-]*\$ /;

/** The folders whose pages the sidebar shows below the page that lists them. */
const CHILDREN = {
  "reference/check-types.md": "docs/reference/types",
  "reference/gcheck.md": "docs/reference/commands",
};

/** Returns the nested entries of the sidebar for a page of the index, if it has any. */
function listChildren(path) {
  const folder = CHILDREN[path];
  if (folder === undefined) return {};
  const names = readdirSync(new URL(folder, SOURCE)).map((file) => posix.basename(file, ".md"));
  const items = names.sort().map((name) => ({ text: name, link: `/${folder}/${name}.md` }));
  return { items, collapsed: true };
}

/** Builds the sidebar from the manual's index: a group for each heading, a link for each table row. */
function buildSidebar() {
  const index = readFileSync(new URL("docs/index.md", SOURCE), "utf8");
  return index.split(/^#+ /m).map((section) => {
    const text = section.split("\n")[0];
    const items = Array.from(
      section.matchAll(/^\| \[(.+?)\]\((.+?)\)/gm),
      ([, text, path]) => ({ text, link: posix.join("/docs", path), ...listChildren(path) }),
    );
    return { text, items, collapsed: /^(Reference|Rules|Design)/.test(text) };
  }).filter(({ items }) => items.length > 0);
}

/** Keeps `{{…}}` and `<NAME>` as text, which Vue would read as an expression and an element. */
function keepText(markdown) {
  for (const name of ["text", "code_inline"]) {
    const render = markdown.renderer.rules[name];
    markdown.renderer.rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }
  markdown.disable("html_inline");
}

/** Returns the link to the section that shows a file of `examples/`; see `examples.ts`. */
function findExample(path) {
  let folder = posix.dirname(path);
  while (!existsSync(new URL(`${folder}/index.md`, SOURCE))) folder = posix.dirname(folder);
  return `/${folder}/index.md#${slugify(posix.relative(folder, path))}`;
}

/**
 * Points links to a README at its index page, and links to an example at the page that shows it.
 * Fails on a link to a file that is not served.
 */
function resolveLinks(markdown) {
  const render = markdown.renderer.rules.link_open;
  markdown.renderer.rules.link_open = (...args) => {
    const [tokens, index, options, page, renderer] = args;
    const link = tokens[index];
    const href = link.attrGet("href");
    if (/^(\w+:|#)|\.md(#|$)/.test(href)) {
      link.attrSet("href", href.replace(/(^|\/)README\.md/, "$1index.md"));
      return render(...args);
    }
    const path = posix.join(posix.dirname(page.relativePath), href);
    if (!existsSync(new URL(`public/${path}`, SOURCE))) {
      throw new Error(`dead link in ${page.relativePath}: ${href}`);
    }
    if (path.startsWith("examples/")) {
      link.attrSet("href", findExample(path));
      return render(...args);
    }
    // With a target, the browser loads the file itself, and the router does not look for a page.
    link.attrSet("target", "_self");
    return renderer.renderToken(tokens, index, options);
  };
}

/** Shows the file name that follows the language of a code block, as in `yaml web.yaml`. */
function showFileNames(markdown) {
  const render = markdown.renderer.rules.fence;
  markdown.renderer.rules.fence = (...args) => {
    const [tokens, index] = args;
    const name = tokens[index].info.split(" ")[1];
    const caption = name ? `<p><code>${markdown.utils.escapeHtml(name)}</code></p>` : "";
    return caption + render(...args);
  };
}

/** Makes the copy button of a `console` block copy only the commands, without prompts and output. */
const copyCommands = {
  code(block) {
    if (this.options.lang !== "console") return;
    const lines = block.children.filter(({ type }) => type === "element");
    const texts = this.source.split("\n");
    if (!texts.some((text) => PROMPT.test(text))) return;
    const span = (name, children) => (
      { type: "element", tagName: "span", properties: { class: name }, children }
    );
    const plain = (value) => ({ type: "text", value });
    let isContinued = false;
    block.children = lines.map((line, index) => {
      const [prompt = ""] = PROMPT.exec(texts[index]) ?? [];
      const isCommand = isContinued || prompt !== "";
      isContinued = isCommand && texts[index].endsWith("\\");
      if (!isCommand) return span("vp-copy-ignore", [line, plain("\n")]);
      const command = plain(`${texts[index].slice(prompt.length)}\n`);
      return span("line command", [span("vp-copy-ignore prompt", [plain(prompt)]), command]);
    });
  },
};

/**
 * Splits a text into the words of the search index. A name such as `reload_after` is found as a whole,
 * and by its parts. The sources of these two functions are sent to the browser.
 */
const tokenizePage = (text) =>
  text.split(/[^\p{L}\p{N}_]+/u).flatMap((word) =>
    word.includes("_") ? [word, ...word.split("_")] : word
  );
const tokenizeQuery = (text) => text.split(/[^\p{L}\p{N}_]+/u);

/**
 * Ranks the guide higher, and the release notes and the pages for contributors lower. Its source is
 * sent to the browser.
 */
const boostDocument = (id) => {
  if (/\/(ARCHITECTURE|CHANGELOG|CONTRIBUTING|tests\/|design\/(?!performance|threat))/.test(id)) {
    return 0.2;
  }
  return id.includes("/guide/") ? 1.3 : 1;
};

/** Makes room for examples of 100 columns, and for tables on a phone. */
const STYLE = `
  .VPDoc.has-aside .content-container { max-width: 880px !important; }
  .vp-doc code .command { color: var(--vp-c-text-1) !important; font-weight: 600; }
  .vp-doc code .command .prompt { color: var(--vp-c-text-3) !important; user-select: none; }
  :root { --vp-layout-max-width: 1600px !important; }
  @media (max-width: 640px) {
    .vp-doc th, .vp-doc td { padding: 6px 8px !important; }
    .vp-doc td + td { min-width: 12em; }
  }`;

/** Returns the anchor that GitHub gives a heading. */
function slugify(heading) {
  return heading.toLowerCase().replaceAll(/[^\w\s-]/g, "").trim().replaceAll(/\s/g, "-");
}

// deno-lint-ignore gossipcheck/no-default-export -- VitePress reads the default export
export default {
  title: "gossipcheck",
  description:
    "Configuration management and monitoring for Linux servers, without a central server",
  base: BASE,
  head: [["style", {}, STYLE]],
  markdown: {
    anchor: { slugify },
    attrs: { disable: true },
    codeTransformers: [copyCommands],
    config: (markdown) => markdown.use(keepText).use(resolveLinks).use(showFileNames),
  },
  themeConfig: {
    nav: [
      { text: "Install", link: "/docs/guide/install" },
      { text: "Tutorial", link: "/docs/guide/tutorial" },
      { text: "Manual", link: "/docs/" },
      { text: "Check types", link: "/docs/reference/check-types" },
      { text: "Commands", link: "/docs/reference/gcheck" },
      { text: "Examples", link: "/examples/" },
    ],
    sidebar: buildSidebar(),
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        miniSearch: {
          options: { tokenize: tokenizePage },
          searchOptions: { combineWith: "AND", tokenize: tokenizeQuery, boostDocument },
        },
      },
    },
  },
};
