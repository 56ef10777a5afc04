/** The programs of a tenant's back end, for `node -e`. They use the tenant's store. */

const STORE = `
const store = (command) => new Promise((resolve, reject) => {
  const socket = require('node:net').connect(6379, 'store').on('error', reject);
  socket.once('data', (reply) => { socket.end(); resolve(String(reply).split('\\r\\n')[1]); });
  socket.write(command + '\\r\\n');
});`;

export const MIGRATION = `${STORE}
store('SET schema ' + process.env.APP_VERSION);`;

/** Fails every fifth request if the variable FAULTY is set, or after a request for `/api/outage` to any version. */
export const SERVER = `${STORE}
const { createServer } = require('node:http');
const { APP_VERSION: version, FEATURE: feature = '', FAULTY } = process.env;
const counts = { 200: 0, 500: 0 };
let requests = 0;
createServer(async (request, response) => {
  const isFifth = ++requests % 5 === 0;
  try {
    if (request.url === '/api/outage') await store('SET outage yes');
    const schema = await store('GET schema');
    if (isFifth && (FAULTY || await store('GET outage'))) response.statusCode = 500;
    response.end(JSON.stringify({ version, feature, schema }));
  } catch (error) {
    response.statusCode = 500;
    response.end(JSON.stringify({ version, error: error.message }));
  }
  counts[response.statusCode]++;
}).listen(8080);
createServer((_, response) => {
  response.setHeader('content-type', 'text/plain; version=0.0.4');
  response.end(Object.entries(counts).map(([code, n]) => 'http_requests_total{code="' + code + '"} ' + n + '\\n').join(''));
}).listen(9090);
process.once('SIGTERM', () => process.exit(0));`;
