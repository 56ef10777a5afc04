/**
 * Splits a text where documents follow each other without `---`: at the byte order mark of a concatenated file, and
 * between JSON objects, as jq prints them. The parts have all the lines of the text.
 */
export function splitConcatenated(text: string): string[] {
  return text.split(/(?<=^|\n)\ufeff+/).flatMap(splitJsonStream);
}

function splitJsonStream(text: string): string[] {
  if (!/^\s*\{\s*"/.test(text)) return [text];
  const parts: string[] = [];
  let start = 0;
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|\}\s*|\{/g)) {
    if (token === '{') depth++;
    if (!token.startsWith('}') || --depth > 0) continue;
    const end = index + token.length;
    if (text[end] !== '{') break;
    parts.push(text.slice(start, index) + token.replaceAll('\ufeff', ''));
    start = end;
  }
  return [...parts, text.slice(start)];
}
