import { extname } from 'node:path';
import { CodedError, hostnameOf, isLoopback, serviceErrors } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import assets from './assets.json' with { type: 'json' };

/**
 * Which requests get the web page. `local` serves it only under a loopback name, so that an order book behind a reverse
 * proxy does not publish the page unless its administrator enables it.
 */
export type PageMode = 'off' | 'local' | 'on';

const MEDIA_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.css': 'text/css',
  '.js': 'text/javascript',
};

const HEADERS = {
  'cache-control': 'no-cache',
  'content-security-policy': [
    // `frame-ancestors` keeps another site from framing the page to trick the user into clicking its order form.
    ...['default-src', 'base-uri', 'form-action', 'frame-ancestors'].map((directive) => `${directive} 'none'`),
    ...['script-src', 'style-src', 'connect-src'].map((directive) => `${directive} 'self'`),
    'img-src data:',
    "require-trusted-types-for 'script'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
} as const;

/** Returns the mode for the value of `--web-page`. Without the flag, only a standalone book on loopback has the page. */
export function pageMode(
  flag: boolean | undefined,
  book: { readonly host: string; readonly isStandalone: boolean },
): PageMode {
  if (flag !== undefined) return flag ? 'on' : 'off';
  return book.isStandalone && isLoopback(book.host) ? 'local' : 'off';
}

/** Serves the web page at `/` and its files under `/page/`. They are static, and read all data from the public API. */
export function addPageRoutes(app: FastifyInstance, mode: PageMode): void {
  const isEnabled = (request: FastifyRequest): boolean =>
    mode === 'on' || (mode === 'local' && isLoopback(hostnameOf(request)));
  for (const [name, content] of Object.entries(assets)) {
    const path = name === 'index.html' ? '/' : `/page/${name}`;
    app.get(path, { config: { open: true, unlisted: true } }, async (request, reply) => {
      if (!isEnabled(request)) {
        throw new CodedError(
          serviceErrors.notFound,
          'The web page is disabled at this address. Enable it with --web-page, or with spec.webPage of the OrderBook. GET /openapi.json lists the available routes.',
        );
      }
      return reply
        .headers(HEADERS)
        .type(`${MEDIA_TYPES[extname(name)]}; charset=utf-8`)
        .send(content);
    });
  }
}
