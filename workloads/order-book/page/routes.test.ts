import { createHealth, createService } from '@sluice/kit';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import { addPageRoutes, type PageMode, pageMode } from './routes.ts';

function serve(mode: PageMode) {
  const log = createLogger('test', 'silent');
  const app = createService({ name: 'test', version: '1', log, registry: createRegistry(), health: createHealth() });
  onTestFinished(() => app.close());
  addPageRoutes(app, mode);
  return (host: string, url = '/') => app.inject({ url, headers: { host } });
}

test.for([
  { flag: undefined, host: '127.0.0.1', isStandalone: true, mode: 'local' },
  { flag: undefined, host: '::1', isStandalone: true, mode: 'local' },
  { flag: undefined, host: '0.0.0.0', isStandalone: true, mode: 'off' },
  { flag: undefined, host: '127.0.0.1', isStandalone: false, mode: 'off' },
  { flag: true, host: '0.0.0.0', isStandalone: false, mode: 'on' },
  { flag: false, host: '127.0.0.1', isStandalone: true, mode: 'off' },
])('--web-page=$flag on $host, standalone $isStandalone: the page is $mode', ({ flag, mode, ...book }) => {
  expect(pageMode(flag, book)).toBe(mode);
});

test('by default, the page is not served under the name of a reverse proxy or of another site', async () => {
  const get = serve('local');
  for (const host of ['localhost:8080', '127.0.0.1', '[::1]:8080']) expect((await get(host)).statusCode).toBe(200);
  for (const host of ['book.example', '127.0.0.1.example', 'localhost.example:8080'])
    expect((await get(host)).statusCode).toBe(404);
  expect((await serve('on')('book.example')).statusCode).toBe(200);
});

test('a disabled page names the settings that enable it', async () => {
  expect((await serve('off')('localhost')).json()).toMatchObject({
    code: 'SLUICE_NOT_FOUND',
    detail: expect.stringMatching(/--web-page.*spec\.webPage/),
  });
});

test('the API description omits the files of the page', async () => {
  expect((await serve('on')('localhost', '/openapi.json')).json().paths).toEqual({});
});
