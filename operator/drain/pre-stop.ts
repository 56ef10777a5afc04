import { drainAgent } from '@sluice/contract';
import type { Container } from './pods.ts';

// A container has only one preStop hook, and the drain agent occupies it. The agent therefore receives the container's
// own hook as an argument and runs it itself. The API server never sees that hook, so it is validated here.

/** Returns the drain agent's arguments that make it run the container's own preStop hook, if it has one. */
export function preStopFlags(container: Container): string[] {
  const hook = parseHook(container);
  return typeof hook === 'object' ? [drainAgent.flags.preStop, JSON.stringify(hook)] : [];
}

/** Returns why the drain agent cannot run the container's own preStop hook, or undefined if it can. */
export function preStopProblem(container: Container): string | undefined {
  const hook = parseHook(container);
  return typeof hook === 'string' ? `containers[${container.name}].lifecycle.preStop${hook}` : undefined;
}

/** Returns the hook with its port name resolved, or the end of a message if it is invalid. */
function parseHook({ lifecycle, ports }: Container): object | string | undefined {
  const hook: unknown = lifecycle?.preStop;
  if (hook === undefined || hook === null) return undefined;
  const [first, ...more] = Object.entries(isFields(hook) ? hook : {}).filter(([, value]) => value !== null);
  const [kind, action] = first ?? [];
  if (more.length === 0 && isFields(action)) {
    if (kind === 'exec') return parseExec(action);
    if (kind === 'sleep') return parseSleep(action);
    if (kind === 'httpGet') return parseHttpGet(action, ports ?? []);
  }
  return ' must have exactly one of exec, httpGet and sleep';
}

const isFields = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isText = (value: unknown): value is string => typeof value === 'string';
const isWithin = (value: unknown, min: number, max: number): boolean =>
  Number.isInteger(value) && Number(value) >= min && Number(value) <= max;

function parseExec({ command }: Readonly<Record<string, unknown>>): object | string {
  const isValid = Array.isArray(command) && command.length > 0 && command.every(isText);
  return isValid ? { exec: { command } } : '.exec.command must be a list of at least one string';
}

function parseSleep({ seconds }: Readonly<Record<string, unknown>>): object | string {
  return isWithin(seconds, 0, 86_400) ? { sleep: { seconds } } : '.sleep.seconds must be an integer from 0 to 86400';
}

function parseHttpGet(
  action: Readonly<Record<string, unknown>>,
  ports: NonNullable<Container['ports']>,
): object | string {
  const { host, path, scheme, httpHeaders } = action;
  const port = isText(action.port) ? ports.find(({ name }) => name === action.port)?.containerPort : action.port;
  if (!isWithin(port, 1, 65_535))
    return ".httpGet.port must be a number from 1 to 65535 or the name of one of the container's ports";
  if (![host ?? '', path ?? ''].every(isText)) return '.httpGet: host and path must be strings';
  if (![undefined, null, 'HTTP', 'HTTPS'].some((one) => one === scheme)) return '.httpGet.scheme must be HTTP or HTTPS';
  const headers = httpHeaders ?? [];
  if (!Array.isArray(headers) || !headers.every((one) => isFields(one) && isText(one.name) && isText(one.value)))
    return '.httpGet.httpHeaders must be a list of names and values';
  return { httpGet: { host, port, path, scheme, httpHeaders } };
}
