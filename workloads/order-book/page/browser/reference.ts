// The script of the API reference, which presents the order book's own OpenAPI description.
import { request } from './api.ts';
import { byId, element, note, row, table } from './elements.ts';

interface Schema {
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema | false;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly examples?: readonly object[];
}

interface Body {
  readonly description?: string;
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>;
}

interface Operation {
  readonly summary?: string;
  readonly parameters: readonly { name: string; in: string; required: boolean; schema: Schema }[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
  readonly security?: readonly { readonly bearer?: readonly string[] }[];
}

type Paths = Readonly<Record<string, Readonly<Record<string, Operation>>>>;

const HEADINGS = ['Field', 'Type', 'Required', 'Description'];
/** A path belongs to the first API that matches it. */
const APIS = [
  { title: 'Native API', path: /^\/v1\// },
  { title: 'Binance-compatible API', path: /^\/(?:s?api|[fd]api|ws|ws-api|stream)\b/ },
  { title: 'Coinbase-compatible API and other routes', path: /^/ },
];

function typeOf(schema: Schema): string {
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  const choices = schema.enum?.map((value) => JSON.stringify(value)) ?? schema.anyOf?.map(typeOf);
  if (choices !== undefined) return choices.join(', ');
  return schema.items ? `array of ${typeOf(schema.items)}` : [schema.type ?? 'any'].flat().join(' or ');
}

function fieldRow(name: string, schema: Schema, isRequired: boolean): HTMLElement {
  return row([element('code', '', name), typeOf(schema), isRequired ? 'required' : '', schema.description ?? '']);
}

function fieldRows({ properties = {}, required = [], items }: Schema, path = ''): HTMLElement[] {
  if (items) return fieldRows(items, `${path}[]`);
  return Object.entries(properties).flatMap(([key, schema]) => {
    const name = path === '' ? key : `${path}.${key}`;
    return [fieldRow(name, schema, required.includes(key)), ...fieldRows(schema, name)];
  });
}

function bodyRows(body: Body | undefined): HTMLElement[] {
  return fieldRows(body?.content?.['application/json']?.schema ?? {});
}

function exampleBlocks(body: Body | undefined): HTMLElement[] {
  return (body?.content?.['application/json']?.schema.examples ?? []).flatMap((example) => [
    element('p', '', 'Example:'),
    element('pre', '', element('code', '', JSON.stringify(example, null, 2))),
  ]);
}

/** Renders text in backticks as code. */
function prose(text: string): HTMLElement {
  return element(
    'p',
    '',
    ...text.split('`').map((part, index) => (index % 2 === 1 ? element('code', '', part) : part)),
  );
}

/** The description of an error response lists its codes, each in backticks and followed by its meaning. */
function responseDetails(status: string, response: Body): HTMLElement {
  const { description = '' } = response;
  const errors = description.startsWith('`') ? description.split(/ (?=`SLUICE_)/) : undefined;
  const title = element(
    'summary',
    '',
    element('code', '', status),
    element('small', '', errors ? 'Errors' : description),
  );
  const content = errors?.map(prose) ?? [table(HEADINGS, bodyRows(response), 'The fields are not described.')];
  return element('details', '', title, ...content);
}

function operationDetails(method: string, path: string, operation: Operation): HTMLElement {
  const { summary = '', parameters, requestBody, responses, security } = operation;
  const title = element(
    'summary',
    '',
    element('code', '', `${method.toUpperCase()} ${path}`),
    element('small', '', summary),
  );
  const fields = parameters.map(({ name, in: location, required, schema }) =>
    fieldRow(`${name} (${location})`, schema, required),
  );
  const scopes = security?.[0]?.bearer ?? [];
  const details = element('details', '', title, element('h3', '', 'Request'));
  if (scopes.length > 0) details.append(prose(`Requires a token with the scope \`${scopes.join(' ')}\`.`));
  details.append(
    ...exampleBlocks(requestBody),
    table(HEADINGS, [...fields, ...bodyRows(requestBody)], 'No parameters.'),
    element('h3', '', 'Responses'),
  );
  details.append(...Object.entries(responses).map(([status, response]) => responseDetails(status, response)));
  return details;
}

function sections(paths: Paths): HTMLElement[] {
  const byApi = Map.groupBy(Object.entries(paths), ([path]) => APIS.find((api) => api.path.test(path)));
  return APIS.map((api) => {
    const operations = (byApi.get(api) ?? []).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => operationDetails(method, path, operation)),
    );
    return element('section', '', element('h2', '', api.title), element('div', '', ...operations));
  });
}

request<{ paths: Paths }>('GET', '../openapi.json').then(
  ({ paths }) => byId('reference').replaceChildren(...sections(paths)),
  ({ message }: Error) => byId('reference').replaceChildren(note(`${message} Reload this page to try again.`)),
);
