// Builds the page's elements. Strings become text nodes and are never parsed as markup.

export type Content = Node | string;

export function byId<T extends HTMLElement = HTMLElement>(id: string): T {
  return document.getElementById(id) as T;
}

export function element(tag: string, className: string, ...content: readonly Content[]): HTMLElement {
  const created = document.createElement(tag);
  if (className !== '') created.className = className;
  created.append(...content);
  return created;
}

export function row(cells: readonly Content[], className = ''): HTMLElement {
  return element('tr', className, ...cells.map((cell) => element('td', '', cell)));
}

export function note(text: string): HTMLElement {
  return element('p', 'muted', text);
}

/** Returns a table, or a note with the text `ifEmpty` if there are no rows. */
export function table(headings: readonly string[], rows: readonly HTMLElement[], ifEmpty: string): HTMLElement {
  if (rows.length === 0) return note(ifEmpty);
  const head = element('tr', '', ...headings.map((heading) => element('th', '', heading)));
  return element('table', '', element('thead', '', head), element('tbody', '', ...rows));
}

/** Replaces the content of the element `id` if it differs. Selected text and the focused button stay as they are. */
export function show(id: string, ...content: readonly Content[]): void {
  const current = byId(id);
  const next = current.cloneNode() as HTMLElement;
  next.append(...content);
  if (current.isEqualNode(next)) return;
  const focused = current.contains(document.activeElement) ? document.activeElement?.id : undefined;
  current.replaceChildren(...next.childNodes);
  if (focused !== undefined) document.getElementById(focused)?.focus();
}

/** Shows `text` in the element `id`, or hides the element if there is no text. */
export function showNotice(id: string, text: string | undefined): void {
  byId(id).hidden = text === undefined;
  show(id, text ?? '');
}
