import {
  type Document,
  isAlias,
  type ParseOptions,
  parseAllDocuments,
  type SchemaOptions,
  visit,
  type YAMLError,
} from 'yaml';
import { YamlError } from './yaml-error.ts';

/** Reads the documents of a YAML stream, with merge keys. Throws a YamlError if the syntax is invalid. */
export function readDocuments(text: string, options: ParseOptions & SchemaOptions = {}): Document.Parsed[] {
  const documents = parseAllDocuments(text, { merge: true, stringKeys: true, prettyErrors: false, ...options });
  for (const document of documents) {
    const [error] = document.errors;
    if (error !== undefined) throw new YamlError(text, error.pos[0], `invalid YAML: ${causeOf(error, text)}`);
    checkAliases(document, text);
  }
  return documents;
}

/** The library's message describes the syntax, which does not explain text that was pasted or is not rendered yet. */
function causeOf({ code, message, pos: [start] }: YAMLError, text: string): string {
  // An unrendered `{{ value }}` is a map whose key is a map.
  if (code === 'NON_STRING_KEY') return 'a key is not text. If the file is a Helm template, run "helm template" first';
  const [line = ''] = text.slice(start).split('\n', 1);
  if (line.startsWith('```')) return 'this line is a Markdown code fence. Remove it';
  return line.includes('\u00a0') ? `${message}, and the line has a no-break space` : message;
}

/** The library reports a missing anchor without its line, and turns an alias inside its anchor into a cycle. */
function checkAliases(document: Document.Parsed, text: string): void {
  const anchors = new Map<string | undefined, unknown>();
  visit(document, {
    Node(_, node, path) {
      if (!isAlias(node)) return void anchors.set(node.anchor, node);
      const target = anchors.get(node.source);
      if (target !== undefined && !path.some((parent) => parent === target)) return;
      const cause = `the alias *${node.source} has no complete anchor before it. If it is text, put it in quotes`;
      throw new YamlError(text, node.range?.[0] ?? 0, `invalid YAML: ${cause}`);
    },
  });
}
