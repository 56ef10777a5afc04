import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { addresses, monitoringAddresses } from '../../hack/local/demo/ending.ts';
import { root } from './blocks.ts';

const SHELL_BLOCK = /^ *```(?:sh|bash|shell)\n(.*?)^ *```$/gms;
const HERE_DOCUMENT = /<<'?(\w+)'?.*?^ *\1$/gms;
const QUOTED = /'[^']*'|"(?:\\.|[^"\\])*"/g;

/**
 * Returns the lines that zsh, the default shell of macOS, does not run as bash does when they are pasted. It passes a
 * comment to the command as arguments, and refuses an unquoted `?` or `[` because no file matches.
 */
function misreadByZsh(script: string): string[] {
  const lines = script.replaceAll(HERE_DOCUMENT, '').replaceAll(QUOTED, "''").split('\n');
  return lines.filter((line) => /(^|\s)#|\w[?[]/.test(line));
}

test('comments and unquoted patterns are found, but not inside quotes or a here-document', () => {
  const misread = ['make demo # first', '# then', 'curl host/depth?symbol=A', 'helm install --set a[0]=b'];
  const fine = ["curl 'host/depth?symbol=A #'", "cat <<'EOF'", 'a: 1 # YAML', 'EOF'];
  expect(misreadByZsh([...misread, ...fine].join('\n'))).toEqual(misread);
});

test('the commands of the README and the manual can be pasted into zsh', () => {
  const pages = globSync(['*.md', '{docs,bench}/**/*.md', '{charts,libraries,workloads}/*/*.md'], { cwd: root });
  expect(pages).toContain('README.md');
  const findings = pages.flatMap((path) => {
    const blocks = [...readFileSync(join(root, path), 'utf8').matchAll(SHELL_BLOCK)];
    return blocks.flatMap(([, script = '']) => misreadByZsh(script)).map((line) => `${path}: ${line}`);
  });
  expect(findings).toEqual([]);
});

test('the commands that the demo prints can be pasted into zsh', () => {
  const commands = [...addresses(), ...monitoringAddresses()].filter((line) => line.startsWith('  '));
  expect(misreadByZsh(commands.join('\n'))).toEqual([]);
});
