/**
 * `make hostile`: what a user with ordinary rights can do at a real API server to the real operator, and what a client can do at every
 * port of every program. One line per case on stderr, one line of JSON at the end; exit 1 when a case failed.
 */
import { parseArgs } from 'node:util';
import { type AbuseResult, summaryOf } from '../port-abuse/abuse.ts';
import { abusePrograms, programs } from '../port-abuse/programs.ts';
import { runServerCases } from './run.ts';
import { serverCases } from './server-cases.ts';

const { values } = parseArgs({
  options: {
    foreign: { type: 'string', default: '1000' },
    connections: { type: 'string', default: '10000' },
    seconds: { type: 'string', default: '5' },
    'max-mb': { type: 'string', default: '192' },
    programs: { type: 'string', default: Object.keys(programs).join(',') },
  },
});

const server = await runServerCases(serverCases({ foreign: Number(values.foreign) }), (line) => console.error(line));
const results: AbuseResult[] = [];
const failures = [...server.failures];
const options = { connections: Number(values.connections), ms: Number(values.seconds) * 1_000 };
for await (const { name, result } of abusePrograms(values.programs.split(',').filter(Boolean), options)) {
  results.push(result);
  const { target, manner, isAlive, failedProbes, grownMB } = result;
  const isBorne = isAlive && failedProbes === 0 && grownMB <= Number(values['max-mb']);
  const line = `${name} ${target}, ${manner}: +${grownMB} MB, ${failedProbes} probes without answer`;
  if (!isBorne) failures.push(line);
  console.error(`${isBorne ? 'borne' : 'FAILED'}: ${line}`);
}
const ports = summaryOf(results);
for (const failure of failures) console.error(`FAILED ${failure}`);
const { operatorRestarts, foreignObjectsChanged, operatorPeakMB } = server;
console.log(
  JSON.stringify({
    cases: server.cases + ports.cases,
    operatorRestarts,
    programRestarts: ports.programRestarts,
    foreignObjectsChanged,
    peakMB: { operator: operatorPeakMB, ...ports.peakMB },
  }),
);
if (failures.length > 0 || operatorRestarts > 0) process.exitCode = 1;
