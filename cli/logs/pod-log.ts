import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import type { Cluster, Pod } from '@sluice/runtime';
import { containersOf } from '../inventory/pods.ts';

export interface LogSource {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  /** Selects the log of the container's previous run. */
  readonly previous: boolean;
}

/** The parameters of the Kubernetes log API that select lines. */
export interface LogRange {
  readonly tailLines?: number;
  readonly sinceSeconds?: number;
  readonly sinceTime?: string;
  readonly limitBytes?: number;
}

export interface LogRequest extends LogRange {
  readonly follow?: boolean;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

export interface LogLine {
  readonly source: LogSource;
  /** The time in UTC with nine decimal places, so that times sort as text. Empty if the kubelet gave none. */
  readonly time: string;
  /** The line without terminal escape sequences. */
  readonly text: string;
}

/** Returns the containers of a pod that have a current log, or with `previous`, a previous one. */
export function logSources(pod: Pod, previous: boolean): LogSource[] {
  const { namespace = '', name } = pod.metadata;
  return containersOf(pod)
    .filter(
      ({ state, lastState }) => lastState?.terminated !== undefined || (!previous && state?.waiting === undefined),
    )
    .map((container) => ({ namespace, pod: name, container: container.name, previous }));
}

export async function* readLog(
  { transport }: Pick<Cluster, 'transport'>,
  source: LogSource,
  { timeoutMs, signal, ...parameters }: LogRequest,
): AsyncGenerator<LogLine> {
  const { namespace, pod, container, previous } = source;
  const query = new URLSearchParams({ container, previous: String(previous), timestamps: 'true' });
  for (const [name, value] of Object.entries(parameters)) query.set(name, String(value));
  const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?${query}`;
  const decoder = new StringDecoder();
  let partial = '';
  for await (const chunk of transport.stream({ path, timeoutMs, ...(signal && { signal }) })) {
    const lines = (partial + decoder.write(chunk)).split('\n');
    partial = lines.pop() ?? '';
    for (const line of lines) yield parseLine(source, line);
  }
  if (partial !== '') yield parseLine(source, partial);
}

/** The kubelet writes timestamps in the time zone of its node. */
function parseLine(source: LogSource, line: string): LogLine {
  const [stamp = '', seconds, fraction = '', zone] =
    /^([\d-]{10}T[\d:]{8})(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) /.exec(line) ?? [];
  const ms = Date.parse(`${seconds}${zone}`);
  const time = Number.isNaN(ms) ? '' : `${new Date(ms).toISOString().slice(0, 19)}.${fraction.padEnd(9, '0')}Z`;
  return { source, time, text: stripVTControlCharacters(line.slice(stamp.length)).replace(/\r$/, '') };
}

const PARALLEL_READS = 8;

/** Calls `read` for each source, a few at a time, so that an unreachable node does not delay all other logs. */
export async function forEachSource(
  sources: readonly LogSource[],
  read: (source: LogSource) => Promise<void>,
): Promise<void> {
  const queue = sources.values();
  const work = async (): Promise<void> => {
    for (const source of queue) await read(source);
  };
  await Promise.all(Array.from({ length: PARALLEL_READS }, work));
}
