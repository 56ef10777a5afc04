import { Command, Option } from 'commander';
import { expect, test } from 'vitest';
import { describeCommand } from './commander-programs.ts';
import { normalizeSchema } from './normalize-schema.ts';
import { extractRoutes } from './routes.ts';
import { parseStandardFlags } from './standard-flags.ts';

// The other parsers need no test: if one stops finding an item, `make api-check` reports that item as removed.

test('a commander program is described with its subcommands and aliases, without help texts', () => {
  const program = new Command('tool').description('Prose.');
  program
    .command('run <apps...>')
    .alias('r')
    .requiredOption('-n, --namespace <name>', 'Prose.')
    .addOption(new Option('--level <level>', 'Prose.').env('LEVEL').choices(['warn', 'info']).default('info'))
    .option('--no-wait', 'Prose.');
  const inputs = {
    'argument 1': { value: 'required', mandatory: true, variadic: true },
    '--namespace': { value: 'required', mandatory: true, short: '-n' },
    '--level': { value: 'required', env: 'LEVEL', choices: ['info', 'warn'], default: 'info' },
    '--no-wait': {},
  };
  expect(Object.fromEntries(describeCommand(program))).toEqual({ tool: {}, 'tool run': inputs, 'tool r': inputs });
});

test('global flags are recorded for each subcommand that lists them', () => {
  const program = new Command('tool').configureHelp({ showGlobalOptions: true }).option('-n, --namespace <name>');
  program.command('group').command('run');
  expect(Object.fromEntries(describeCommand(program))['tool group run']).toEqual({
    '--namespace': { value: 'required', short: '-n' },
  });
});

test('flags of Go and of parseArgs are read from the source', () => {
  const go = `import (
	"flag"
)
func main() {
	address := flag.String("address", ":8080", "prose, with a comma")
	flag.BoolVar(&s.quiet, "quiet", false, "prose")
	switch command {
	case "wait":
	case "help", "-h":
	}
}
func parseWait() {
	flags := newFlags("wait")
	flags.Var(&ports, "port", "prose")
	flags.DurationVar(&limits.settle, "settle", 5*time.Second, "prose")
	flags.IntVar(&count, "count", defaultCount, "prose")
}`;
  const node = `parseArgs({ options: { 'grpc-port': { type: 'string', default: '9000' }, help: { type: 'boolean' } } })`;
  const commands = parseStandardFlags([
    { path: 'workloads/drain/main.go', text: go },
    { path: 'workloads/app/main.ts', text: node },
  ]);
  expect(Object.fromEntries(commands)).toEqual({
    drain: { '--address': { value: 'required', default: ':8080' }, '--quiet': {} },
    'drain help': {},
    'drain wait': {
      '--port': { value: 'required' },
      '--settle': { value: 'required', default: '5*time.Second' },
      '--count': { value: 'required', computedDefault: true },
    },
    app: { '--grpc-port': { value: 'required', default: '9000' }, '--help': {} },
  });
});

test('a schema loses its prose, but not a field that is named like a prose keyword', () => {
  const schema = {
    description: 'Prose.',
    properties: {
      description: { type: 'string', title: 'Prose.' },
      side: { anyOf: ['buy', 'sell'].map((side) => ({ type: 'string', const: side })) },
    },
    'x-kubernetes-validations': [{ rule: 'self.a >\n  1', message: 'Prose.' }],
  };
  expect(normalizeSchema(schema)).toEqual({
    properties: { description: { type: 'string' }, side: { type: 'string', enum: ['buy', 'sell'] } },
    rules: ['self.a > 1'],
  });
});

test('a route has its parameters, body, responses, error codes and scopes', () => {
  const problem = { $ref: '#/components/schemas/Problem' };
  const operation = {
    parameters: [{ name: 'X-Account', in: 'header', required: true, schema: { type: 'string' } }],
    requestBody: { content: { 'application/json': { schema: { type: 'object', description: 'Prose.' } } } },
    responses: {
      101: {},
      404: { content: { problem: { schema: { allOf: [problem, { properties: { code: { enum: ['GONE'] } } }] } } } },
      default: { content: { problem: { schema: problem } } },
    },
    security: [{ bearer: ['admin'] }],
  };
  const book = { paths: { '/orders': { post: operation } }, components: { schemas: { Problem: { type: 'object' } } } };
  expect(extractRoutes({ book })).toEqual({
    'book POST /orders': {
      scopes: ['admin'],
      request: {
        properties: { body: { type: 'object' }, 'header.x-account': { type: 'string' } },
        required: ['header.x-account'],
      },
      responses: { 101: {}, 'default problem': { type: 'object' } },
      errors: ['404 GONE'],
    },
  });
});
