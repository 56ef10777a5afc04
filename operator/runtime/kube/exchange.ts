import { type ClientHttp2Stream, constants, type IncomingHttpHeaders, type IncomingHttpStatusHeader } from 'node:http2';
import type { Rejection } from './api-error.ts';
import type { CallDeadline } from './call-deadline.ts';
import { UnsentError } from './connection.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/** An API server request, with its timeout and retry options. */
export interface TransportRequest {
  readonly method: Method;
  /** Path and query. */
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly accept?: string;
  readonly signal?: AbortSignal | undefined;
  /** Deadline of the whole call in milliseconds, retries included. */
  readonly timeoutMs: number;
  /** If false, the request is never retried, not even after a 429. Default true. */
  readonly retry?: boolean;
  /** Called right before each attempt is sent. If it throws, the call fails with that error. */
  readonly beforeSend?: (() => void) | undefined;
  /** Puts the request ahead of queued requests. */
  readonly urgent?: boolean | undefined;
}

/** A complete response with any status code. */
export type ApiResponse = Rejection;
type Head = Omit<ApiResponse, 'text'>;

function headOf(headers: IncomingHttpHeaders & IncomingHttpStatusHeader): Head {
  const seconds = Number(headers['retry-after']);
  const retryAfterSeconds = Number.isFinite(seconds) && seconds >= 0 ? seconds : undefined;
  return { status: headers[':status'] ?? 0, retryAfterSeconds };
}

/** Returns the error that explains why a stream ended prematurely. */
function streamError(stream: ClientHttp2Stream, deadline: CallDeadline, error?: Error): Error {
  if (deadline.over !== undefined) return deadline.over;
  const rejected = stream.rstCode === constants.NGHTTP2_REFUSED_STREAM;
  if (rejected)
    return new UnsentError('the API server refused the HTTP/2 stream without processing the request', { cause: error });
  return error ?? new Error('the HTTP/2 stream closed before the API server response was complete');
}

/** Reads the status and headers of a response whose body will be streamed. */
export function readHead(stream: ClientHttp2Stream, deadline: CallDeadline): Promise<Head> {
  return new Promise((resolve, reject) => {
    stream.once('response', (headers) => resolve(headOf(headers)));
    stream.once('error', (error) => reject(streamError(stream, deadline, error)));
    stream.once('close', () => reject(streamError(stream, deadline)));
  });
}

/** Reads a complete response. Destroys the stream if the deadline expires first. */
export function readResponse(stream: ClientHttp2Stream, deadline: CallDeadline): Promise<ApiResponse> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let head: Head | undefined;
    let complete = false;
    const finish = (): void => {
      if (head === undefined) return;
      complete = true;
      resolve({ ...head, text: textOf(chunks) });
    };
    deadline.whenOver((reason) => void stream.destroy(reason));
    stream.once('response', (headers) => {
      head = headOf(headers);
    });
    stream.on('data', (chunk: Buffer) => void chunks.push(chunk));
    stream.once('end', finish);
    stream.once('error', (error) => reject(streamError(stream, deadline, error)));
    stream.once('close', () => {
      if (complete) return;
      // A server that rejects a request before reading its body resets the stream with NO_ERROR right after the
      // response.
      if (head !== undefined && head.status >= 400 && stream.rstCode === constants.NGHTTP2_NO_ERROR) finish();
      else reject(streamError(stream, deadline));
    });
  });
}

function textOf(chunks: readonly Buffer[]): string {
  const [first] = chunks;
  return chunks.length === 1 && first !== undefined ? first.toString('utf8') : Buffer.concat(chunks).toString('utf8');
}
