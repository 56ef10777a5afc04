import { drainAgent } from '@sluice/contract';
import { isRecord } from '@sluice/runtime';
import type { Container } from './pods.ts';

// A container has only one preStop hook, and the drain agent occupies it. The agent therefore receives the container's
// own hook as an argument and runs it itself. The API server never sees that hook, so it is validated here.

/** A valid hook, or the reason why it is invalid. A problem starts with the path of its field in `lifecycle`. */
type ParsedHook = { readonly hook: object } | { readonly problem: string };

/** Returns the drain agent's arguments that make it run the container's own preStop hook, if it has one. */
export function preStopFlags(container: Container): string[] {
  const parsed = parseHook(container);
  if (parsed === undefined || 'problem' in parsed) return [];
  return [drainAgent.flags.preStop, JSON.stringify(parsed.hook)];
}

/** Returns why the drain agent cannot run the container's own preStop hook, or undefined if it can. */
export function preStopProblem(container: Container): string | undefined {
  const parsed = parseHook(container);
  if (parsed === undefined || 'hook' in parsed) return undefined;
  return `containers[${container.name}].lifecycle.${parsed.problem}`;
}

/** Validates the hook and resolves its port name. Returns undefined if the container has no hook. */
function parseHook({ lifecycle, ports }: Container): ParsedHook | undefined {
  const hook: unknown = lifecycle?.preStop;
  if (hook === undefined || hook === null) return undefined;
  const [first, ...more] = Object.entries(isRecord(hook) ? hook : {}).filter(([, value]) => value !== null);
  const [kind, action] = first ?? [];
  if (more.length === 0 && isRecord(action)) {
    if (kind === 'exec') return parseExec(action);
    if (kind === 'sleep') return parseSleep(action);
    if (kind === 'httpGet') return parseHttpGet(action, ports ?? []);
  }
  return { problem: 'preStop must have exactly one of exec, httpGet and sleep' };
}

const isText = (value: unknown): value is string => typeof value === 'string';
const isWithin = (value: unknown, min: number, max: number): boolean =>
  Number.isInteger(value) && Number(value) >= min && Number(value) <= max;

function parseExec({ command }: Readonly<Record<string, unknown>>): ParsedHook {
  const isValid = Array.isArray(command) && command.length > 0 && command.every(isText);
  if (!isValid) return { problem: 'preStop.exec.command must be a list of at least one string' };
  return { hook: { exec: { command } } };
}

function parseSleep({ seconds }: Readonly<Record<string, unknown>>): ParsedHook {
  if (!isWithin(seconds, 0, 86_400)) return { problem: 'preStop.sleep.seconds must be an integer from 0 to 86400' };
  return { hook: { sleep: { seconds } } };
}

function parseHttpGet(action: Readonly<Record<string, unknown>>, ports: NonNullable<Container['ports']>): ParsedHook {
  const { host, path, scheme, httpHeaders } = action;
  const port = isText(action.port) ? ports.find(({ name }) => name === action.port)?.containerPort : action.port;
  if (!isWithin(port, 1, 65_535))
    return {
      problem: "preStop.httpGet.port must be a number from 1 to 65535 or the name of one of the container's ports",
    };
  if (![host ?? '', path ?? ''].every(isText)) return { problem: 'preStop.httpGet: host and path must be strings' };
  if (![undefined, null, 'HTTP', 'HTTPS'].some((one) => one === scheme))
    return { problem: 'preStop.httpGet.scheme must be HTTP or HTTPS' };
  const headers = httpHeaders ?? [];
  if (!Array.isArray(headers) || !headers.every((one) => isRecord(one) && isText(one.name) && isText(one.value)))
    return { problem: 'preStop.httpGet.httpHeaders must be a list of names and values' };
  return { hook: { httpGet: { host, port, path, scheme, httpHeaders } } };
}
