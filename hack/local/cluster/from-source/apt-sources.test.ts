import { expect, test } from 'vitest';
import { mirrorIn } from './apt-sources.ts';

test.each([
  [
    'deb822',
    'Types: deb\n# http://old.example/archive/debian/2025\nURIs: http://mirror.example/debian\nSuites: bookworm\nComponents: main\n',
  ],
  ['one line', 'deb http://mirror.example/debian bookworm main\n'],
  [
    'one line with options',
    'deb [arch=amd64 signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://mirror.example/debian/ bookworm main\n',
  ],
])('the mirror is read from a source in the %s format', (_, text) => {
  expect(mirrorIn(['deb https://other.example/apt stable main\n', text])).toBe('http://mirror.example/debian');
});

test('a system without a Debian source has no mirror', () => {
  expect(
    mirrorIn(['# deb http://mirror.example/debian bookworm main\n', 'deb http://x.example/ubuntu noble main\n']),
  ).toBeUndefined();
});

test.each([
  ['Yarn', 'deb https://yarn.example/debian/ stable main\n'],
  ['Yarn with its key', 'deb [signed-by=/usr/share/keyrings/yarnkey.gpg] https://yarn.example/debian stable main\n'],
  ['VirtualBox', 'deb [arch=amd64] https://virtualbox.example/virtualbox/debian bookworm contrib\n'],
  ['Docker', 'Types: deb\nURIs: https://docker.example/linux/debian\nSuites: bookworm\nComponents: stable\n'],
  ['a vendor with a main component', 'deb [signed-by=/k.gpg] https://vendor.example/stable/debian bookworm main\n'],
  ['security updates', 'deb http://mirror.example/debian-security bookworm-security main\n'],
  [
    'a disabled mirror',
    'Enabled: no\nTypes: deb\nURIs: http://old.example/debian\nSuites: bookworm\nComponents: main\n',
  ],
])('the source of %s is not a mirror', (_, text) => {
  const ubuntu = 'deb http://x.example/ubuntu noble main\ndeb http://x.example/ubuntu noble-updates main\n';
  expect(mirrorIn([text, ubuntu])).toBeUndefined();
  expect(mirrorIn([text, 'deb http://mirror.example/debian bookworm main\n'])).toBe('http://mirror.example/debian');
});

test.each([
  [
    "Debian's keyring",
    'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://proxy.example/apt stable main\n',
  ],
  [
    'an updates suite',
    'Types: deb deb-src\nURIs: http://proxy.example/apt/\nSuites: stable stable-updates\nComponents: main\n',
  ],
])('a source with %s is a mirror under any URL, and is preferred', (_, text) => {
  expect(mirrorIn(['deb https://vendor.example/debian bookworm main\n', text])).toBe('http://proxy.example/apt');
});
