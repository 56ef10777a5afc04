// Explains a failed request that never left the process, and that no retry can fix.

const NOT_IN_HEADER = /[^\t\x20-\x7e\x80-\xff]/;

export function headerProblem(headers: Readonly<Record<string, string>>, cause: unknown): string | undefined {
  // `fetch` trims a value, and `node:http` does not.
  const isTrimmed = (cause as { code?: unknown } | undefined)?.code !== 'ERR_INVALID_CHAR';
  const [name] =
    Object.entries(headers).find(([, value]) => NOT_IN_HEADER.test(isTrimmed ? `${value}`.trim() : value)) ?? [];
  if (name === undefined) return undefined;
  const subject = name === 'authorization' ? 'the token' : `the value for the ${name} header`;
  return `${subject} contains a line break or another character that HTTP does not allow`;
}

export function addressProblem(addresses: readonly string[]): string | undefined {
  // A browser resolves a relative address.
  if ('location' in globalThis || addresses.some((one) => /^\s*https?:/i.test(one) && URL.canParse(one)))
    return undefined;
  return `the address ${JSON.stringify(addresses[0])} is not a URL such as http://spot:8080`;
}
