const base64 = (text: string): string => Buffer.from(text).toString('base64');
const plain = (encoded: string): string => Buffer.from(encoded, 'base64').toString();

/** Reads all keys below `prefix`, which ends in a slash. */
export async function readKeys(url: string, prefix: string): Promise<Map<string, string>> {
  // "0" is the character after "/".
  const range = { key: base64(prefix), range_end: base64(`${prefix.slice(0, -1)}0`) };
  const { kvs = [] } = (await post(url, 'range', range)) as { kvs?: { key: string; value: string }[] };
  return new Map(kvs.map(({ key, value }) => [plain(key), plain(value)]));
}

export async function putKey(url: string, key: string, value: string): Promise<void> {
  await post(url, 'put', { key: base64(key), value: base64(value) });
}

async function post(url: string, operation: string, body: object): Promise<unknown> {
  const response = await fetch(`${url}/v3/kv/${operation}`, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok)
    throw new Error(`etcd ${operation} failed with status ${response.status}: ${await response.text()}`);
  return response.json();
}
