import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const root = resolve(import.meta.dirname, '../..');

/** The pages whose commands and manifests are tested, relative to `docs/`. */
export const taskPages: readonly string[] = globSync(
  ['quickstart.md', '{operations,app-deployment,sequence-counter,order-book}/*.md'],
  { cwd: join(root, 'docs') },
).sort();

/** One shell command or one YAML block of a page. */
export interface Snippet {
  readonly language: 'shell' | 'yaml';
  readonly text: string;
  /** The nearest heading above the snippet. */
  readonly section: string;
}

/** A command with its continuation lines and its here-document. */
const COMMAND = /^(?:.*<<'(\w+)'\n[\s\S]*?\n\1$|(?:.*\\\n)*.+)/gm;
const HEADING_OR_BLOCK = /^#+ (?<heading>.+)$|^(?<indent> *)```(?<language>\w*)\n(?<code>[\s\S]*?)^ *```$/gm;

export function readSnippets(page: string): Snippet[] {
  return parseSnippets(readFileSync(join(root, 'docs', page), 'utf8'));
}

/** Returns the snippets of a Markdown page in order. In a `console` block, only lines with a prompt are commands. */
export function parseSnippets(markdown: string): Snippet[] {
  const snippets: Snippet[] = [];
  let section = '';
  for (const { groups: { heading, indent = '', language = '', code = '' } = {} } of markdown.matchAll(
    HEADING_OR_BLOCK,
  )) {
    section = heading ?? section;
    const text = code.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
    if (/^ya?ml$/.test(language)) snippets.push({ language: 'yaml', text, section });
    for (const command of commandsOf(language, text)) snippets.push({ language: 'shell', text: command, section });
  }
  return snippets;
}

function commandsOf(language: string, code: string): string[] {
  if (language === 'console') return code.match(/(?<=^\$ ).+/gm) ?? [];
  if (!['sh', 'bash', 'shell'].includes(language)) return [];
  return (code.match(COMMAND) ?? []).filter((command) => !command.startsWith('#'));
}
