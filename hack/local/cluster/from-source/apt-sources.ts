/** One suite of one repository in an apt source file. */
interface Source {
  readonly url: string;
  readonly suite: string;
  readonly components: readonly string[];
  /** The keyring that verifies the repository, or an empty string for the keys that apt trusts by default. */
  readonly signedBy: string;
}

const CODENAME = /^(bullseye|bookworm|trixie|forky|duke|sid)$/;
const ALIAS = /^(oldstable|stable|testing|unstable)$/;

/**
 * Returns the Debian mirror in the contents of apt source files (one-line or deb822 format), or undefined if there is
 * none. The URL does not identify a mirror, because vendors such as Docker and Yarn also publish under `/debian`.
 */
export function mirrorIn(files: readonly string[]): string | undefined {
  const sources = files.flatMap(parseSources).filter(({ url }) => /^https?:/.test(url));
  const candidates = sources.filter(
    ({ suite, components }) => components.includes('main') && (CODENAME.test(suite) || ALIAS.test(suite)),
  );
  const isCertain = ({ url, suite, signedBy }: Source): boolean =>
    signedBy.includes('/debian-archive-') ||
    sources.some((other) => other.url === url && other.suite === `${suite}-updates`);
  // Vendors call their only suite `stable`, or have their own key.
  const isLikely = ({ suite, signedBy }: Source): boolean => CODENAME.test(suite) && signedBy === '';
  return (candidates.find(isCertain) ?? candidates.find(isLikely))?.url;
}

function parseSources(file: string): Source[] {
  const text = file.replaceAll('\r', '').replaceAll(/^[ \t]*#.*\n?/gm, '');
  return [...text.split('\n').flatMap(parseLine), ...text.split(/\n\s*\n/).flatMap(parseStanza)];
}

function parseLine(line: string): Source[] {
  const [, options = '', rest] = /^\s*deb\s+(?:\[([^\]]*)\]\s*)?([^#]+)/.exec(line) ?? [];
  if (rest === undefined) return [];
  const [url = '', suite = '', ...components] = words(rest);
  return [{ url: url.replace(/\/$/, ''), suite, components, signedBy: /signed-by=(\S+)/.exec(options)?.[1] ?? '' }];
}

function parseStanza(stanza: string): Source[] {
  const field = (name: string): string[] =>
    words(new RegExp(`^${name}:(.*(?:\\n[ \\t].*)*)`, 'im').exec(stanza)?.[1] ?? '');
  if (!field('Types').includes('deb') || field('Enabled').includes('no')) return [];
  const common = { components: field('Components'), signedBy: field('Signed-By').join(' ') };
  return field('URIs').flatMap((url) =>
    field('Suites').map((suite) => ({ ...common, url: url.replace(/\/$/, ''), suite })),
  );
}

function words(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}
