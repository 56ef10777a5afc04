import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { BookServiceOptions } from '../../../service/book-service.ts';
import { startTestBook } from '../../../service/testing/test-book.ts';
import { auth } from '../../rest/testing/tokens.ts';
import { createRootSecret } from './signing.ts';

/** Starts a standalone book with API keys in this process, until the test ends. */
export async function startSecuredBook(overrides: Partial<BookServiceOptions> = {}) {
  const { folder, file } = createRootSecret();
  const book = await startTestBook({
    store: { directory: join(folder, 'data') },
    auth,
    apiKeySecret: file,
    ...overrides,
  });
  onTestFinished(async () => {
    for (const { run } of book.stopSteps) await run();
  });
  return { ...book, secretFile: file };
}
