import { isRecord, type KubeObject } from '@sluice/runtime';
import { argumentValues } from './argument-values.ts';
import { isSensitiveName, REDACTED, redactText } from './redact-text.ts';

/**
 * The fields in which users can put arbitrary values: environment variables and HTTP headers, command lines, inline
 * keys, and the options of volume drivers.
 */
const opaqueFields = ['value', 'command', 'args', 'jwks', 'volumeAttributes', 'options'];
/** Shorter values, such as `true` or a port, would match too much unrelated text. */
const MIN_SEARCHED_LENGTH = 8;
const MIN_SENSITIVE_LENGTH = 4;
const SLUICE_KEY = /^(?:[\w.-]+\.)?sluice\.dev\//;

/**
 * Removes values that may be credentials from objects, whatever they look like. Programs often echo their
 * configuration, so it also removes the same values from messages and logs.
 */
export class Redactor {
  readonly #removed = new Set<string>();
  readonly #searched: readonly string[] = [];

  /** `objects` are all objects of the report, from which the values to search for are collected. */
  constructor(objects: readonly KubeObject[]) {
    for (const object of objects) this.object(object);
    // The report shows the names of objects anyway, and its messages would be useless without them.
    const names = new Set(objects.flatMap(({ metadata }) => [metadata.name, metadata.namespace]));
    this.#searched = [...this.#removed].filter((value) => !names.has(value)).sort((a, b) => b.length - a.length);
  }

  text(text: string): string {
    return redactText(text, this.#searched);
  }

  object(object: KubeObject): unknown {
    return this.#visit(object, object.kind);
  }

  #visit(node: unknown, kind: string): unknown {
    if (typeof node === 'string') return redactText(node);
    if (Array.isArray(node)) return node.map((item) => this.#visit(item, kind));
    if (!isRecord(node)) return node;
    const { managedFields: _, ...fields } = node;
    return mapValues(fields, (value, field) => {
      if (opaqueFields.includes(field)) return this.#remove(value, field === 'value' ? String(node.name) : field);
      if (field === 'annotations' && isRecord(value))
        return mapValues(value, (text, key) => this.#annotation(kind, key, String(text)));
      return field === 'message' && typeof value === 'string' ? this.text(value) : this.#visit(value, kind);
    });
  }

  /** Keeps Sluice's own annotations. Except on Leases, those that hold JSON are copies of a spec. */
  #annotation(kind: string, key: string, text: string): string {
    return SLUICE_KEY.test(key) && (kind === 'Lease' || !/^[[{]/.test(text)) ? this.text(text) : REDACTED;
  }

  #remove(node: unknown, name: string): unknown {
    if (Array.isArray(node) && (name === 'args' || name === 'command')) {
      for (const { value, label } of argumentValues(node.map(String))) this.#search(value, isSensitiveName(label));
    }
    if (Array.isArray(node)) return node.map((item) => this.#remove(item, name));
    if (isRecord(node)) return mapValues(node, (value, field) => this.#remove(value, field));
    const flag = (name === 'args' || name === 'command' ? /^--[a-z-]+(?:=|$)/.exec(String(node))?.[0] : '') ?? '';
    const value = String(node).slice(flag.length);
    const isSensitive = isSensitiveName(`${name} ${flag}`);
    // Sluice's own variables hold addresses and paths from the spec, which its error messages name.
    if (isSensitive || !name.startsWith('SLUICE_')) this.#search(value, isSensitive);
    return value === '' ? flag : `${flag}${REDACTED}`;
  }

  /** Adds a value to those that are removed from messages and logs, unless it is too short. */
  #search(value: string, isSensitive: boolean): void {
    for (const line of value.split('\n')) {
      if (line.trim().length < (isSensitive ? MIN_SENSITIVE_LENGTH : MIN_SEARCHED_LENGTH)) continue;
      this.#removed.add(line).add(JSON.stringify(line).slice(1, -1));
    }
  }
}

function mapValues(fields: object, map: (value: unknown, field: string) => unknown): object {
  return Object.fromEntries(Object.entries(fields).map(([field, value]) => [field, map(value, field)]));
}
