import type { CommandReply, ErrorReply } from '../../api/commands.ts';
import type { LeaderResponse } from './delivery.ts';

/** The part of a fastify reply that the handlers of commands and of errors use. It sends nothing. */
export class RecordedReply implements CommandReply, ErrorReply {
  private status = 200;
  private readonly headers: Record<string, string> = {};
  private serialize: (payload: unknown) => string = JSON.stringify;
  private body = '';

  get response(): LeaderResponse {
    return { status: this.status, headers: this.headers, body: this.body };
  }

  code(status: number): this {
    this.status = status;
    return this;
  }

  header(name: string, value: string): this {
    this.headers[name] = value;
    return this;
  }

  getHeader(name: string): string | undefined {
    return this.headers[name];
  }

  type(contentType: string): this {
    return this.header('content-type', contentType);
  }

  serializer(serialize: (payload: unknown) => string): this {
    this.serialize = serialize;
    return this;
  }

  send(payload: unknown): this {
    const isText = typeof payload === 'string';
    this.headers['content-type'] ??= isText ? 'text/plain; charset=utf-8' : 'application/json; charset=utf-8';
    this.body = isText ? payload : this.serialize(payload);
    return this;
  }
}
