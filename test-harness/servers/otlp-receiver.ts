import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureGoTool } from '../../hack/build/chart/go-tool.ts';
import { startHttpServer } from './server.ts';

const program = { name: 'otlp-receiver', version: '1', module: 'otlp-receiver', programs: { '.': 'otlp-receiver' } };

/** A span in the JSON encoding of OTLP. */
interface ReceivedSpan {
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
}

interface Batch {
  readonly resourceSpans: readonly { resource: object; scopeSpans: readonly { spans: readonly ReceivedSpan[] }[] }[];
}

/** Starts the OTLP/HTTP receiver of the OpenTelemetry Collector. Builds it on first use, which takes minutes. */
export async function startOtlpReceiver() {
  const path = await ensureGoTool(program);
  const { url, directory, stop } = await startHttpServer({
    name: program.name,
    command: async (folder, port) => [path, `127.0.0.1:${port}`, join(folder, 'spans.jsonl')],
  });
  const spans = async () => {
    const lines = (await readFile(join(directory, 'spans.jsonl'), 'utf8')).split('\n').slice(0, -1);
    return lines
      .flatMap((line) => (JSON.parse(line) as Batch).resourceSpans)
      .flatMap(({ resource, scopeSpans }) =>
        scopeSpans.flatMap((scope) => scope.spans).map((span) => ({ ...span, resource })),
      );
  };
  return { url, spans, stop };
}
