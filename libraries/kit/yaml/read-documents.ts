import { type Document, isAlias, type ParseOptions, parseAllDocuments, type SchemaOptions, visit } from 'yaml';
import { YamlError } from './yaml-error.ts';

/** An unrendered `{{ value }}` is a map whose key is a map. */
const NON_STRING_KEY = 'a key is not text. If the file is a Helm template, render it with "helm template" first';

/** Reads the documents of a YAML stream, with merge keys. Throws a YamlError if the syntax is invalid. */
export function readDocuments(text: string, options: ParseOptions & SchemaOptions = {}): Document.Parsed[] {
  const documents = parseAllDocuments(text, { merge: true, stringKeys: true, prettyErrors: false, ...options });
  for (const document of documents) {
    const [error] = document.errors;
    if (error !== undefined) {
      const cause = error.code === 'NON_STRING_KEY' ? NON_STRING_KEY : error.message;
      throw new YamlError(text, error.pos[0], `invalid YAML: ${cause}`);
    }
    checkAliases(document, text);
  }
  return documents;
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
