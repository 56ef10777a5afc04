import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns the links of a Markdown page whose file or anchor does not exist. `page` is relative to `root`. */
export function brokenLinks(root: string, page: string): string[] {
  const prose = withoutCodeBlocks(readFileSync(join(root, page), 'utf8')).replaceAll(/`[^`\n]*`/g, '');
  return [...prose.matchAll(/\]\(([^)\s]+)[^)]*\)/g)]
    .map(([, link = '']) => link)
    .filter((link) => !/^[a-z]+:/.test(link))
    .filter((link) => {
      const [path = '', anchor] = link.split('#');
      return !exists(path === '' ? join(root, page) : join(root, dirname(page), path), anchor);
    });
}

/**
 * Returns the paths below `docs/` that a file mentions and that do not exist. Paths inside URLs are ignored. A decision record may be
 * named by its number alone.
 */
export function brokenDocPaths(root: string, file: string): string[] {
  const text = readFileSync(join(root, file), 'utf8').replaceAll(/\bhttps?:\/\/\S+/g, '');
  return [...text.matchAll(/(?<![\w-]|\btest-harness\/)docs\/[\w./-]*\w(?:#[\w-]+)?(?![\w./-]*[$*{<])/g)]
    .map(([mention]) => mention)
    .filter((mention) => {
      const [path = '', anchor] = mention.split('#');
      const isDecision = /\/\d{4}$/.test(path) && globSync(`${path}-*.md`, { cwd: root }).length > 0;
      return !isDecision && !exists(join(root, path), anchor);
    });
}

/** Returns the anchors that GitHub generates for the headings of a page. A repeated heading gets the suffix `-1`, `-2` and so on. */
export function anchorsOf(markdown: string): string[] {
  const counts = new Map<string, number>();
  return [...withoutCodeBlocks(markdown).matchAll(/^#{1,6} +(.+)$/gm)].map(([, heading = '']) => {
    const slug = heading
      .trim()
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-');
    const count = counts.get(slug) ?? 0;
    counts.set(slug, count + 1);
    return count === 0 ? slug : `${slug}-${count}`;
  });
}

/** Anchors are checked only in Markdown files, because other files use them for line numbers. */
function exists(path: string, anchor: string | undefined): boolean {
  if (!existsSync(path)) return false;
  return anchor === undefined || !path.endsWith('.md') || anchorsOf(readFileSync(path, 'utf8')).includes(anchor);
}

function withoutCodeBlocks(markdown: string): string {
  return markdown.replaceAll(/^ *```[\s\S]*?^ *```/gm, '');
}
