import type { ErrorDefinition } from '@sluice/kit';
import { serviceErrors } from '../../../libraries/kit/errors.ts';
import { errors as orderBookErrors } from '../../../workloads/order-book/errors.ts';
import { counterErrors } from '../../../workloads/sequence-counter/errors.ts';
import { historyErrors } from '../../../workloads/trade-history/errors.ts';
import type { Generator } from './generator.ts';
import { table } from './markdown.ts';
import { fatalSidecarErrors, sidecarRequestErrors } from './raft-sidecar-errors.ts';

interface Section {
  readonly title: string;
  readonly errors: Readonly<Record<string, ErrorDefinition>>;
}

const sections: readonly Section[] = [
  { title: 'All HTTP services', errors: serviceErrors },
  { title: 'OrderBook', errors: orderBookErrors },
  { title: 'SequenceCounter', errors: counterErrors },
  { title: 'Trade history', errors: historyErrors },
];

export const errorsGenerator: Generator = {
  name: 'errors',
  directories: [],
  files: () => [{ path: 'docs/reference/errors.md', content: page() }],
};

function page(): string {
  const lines = [
    '# Error codes',
    '',
    'Generated from the `errors.ts` of each program by `make generate`; do not edit.',
    '',
    'A service responds to a failed request with a problem document (RFC 9457, `application/problem+json`). The `code` field is one of',
    'the codes below and is stable across versions. The `detail` field describes the specific failure. Logs use the same codes.',
  ];
  for (const { title, errors } of sections) {
    const rows = Object.values(errors).map((error) => [`\`${error.code}\``, String(error.status), `${error.title}.`]);
    lines.push('', `## ${title}`, '', ...table(['Code', 'HTTP status', 'Meaning'], rows));
  }
  lines.push(
    '',
    '## WebSocket connections',
    '',
    'When an order book closes a WebSocket, the close reason starts with one of the codes above or with this one.',
    '',
    ...codeTable([['SLUICE_SILENT', 'The client did not respond to a ping, or did not subscribe, in time.']]),
    '',
    '## Raft sidecar',
    '',
    'The `order-book-log` container of a replicated OrderBook exits with the following codes. It writes them to its logs and to its',
    'termination message. See [Failure modes](../order-book/failure-modes.md) for their effects.',
    '',
    ...codeTable(fatalSidecarErrors),
    '',
    'The following codes fail a single connection or request to the sidecar, which keeps running.',
    '',
    ...codeTable(sidecarRequestErrors),
  );
  return `${lines.join('\n')}\n`;
}

function codeTable(errors: readonly (readonly [code: string, meaning: string])[]): string[] {
  const rows = errors.map(([code, meaning]) => [`\`${code}\``, meaning]);
  return table(['Code', 'Meaning'], rows);
}
