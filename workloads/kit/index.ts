export { type AccessFields, AccessLog } from './access-log.ts';
export { type AdminServer, createAdminServer } from './admin.ts';
export { adminSocketOption, isOverAdminSocket, openAdminSocket } from './admin-socket.ts';
export {
  type Caller,
  createTokenVerifier,
  MAX_TOKEN_LENGTH,
  type TokenVerifier,
  type TokenVerifierOptions,
} from './auth.ts';
export { type AuthConfig, parseAuthConfig } from './auth-config.ts';
export {
  type CertificateFiles,
  openServerCertificate,
  type ServerCertificate,
  withScheme,
} from './certificate.ts';
export { type ClientCertificate, clientCertificateProblem, clientTlsOptions } from './client-tls.ts';
export { closeService } from './close-service.ts';
export { CodedError, type CodedErrorOptions, defineErrors, type ErrorDefinition } from './coded-error.ts';
export { awaitEndpointRemoval } from './endpoint-removal.ts';
export { serviceErrors } from './errors.ts';
export { startFaultReporter } from './fault-reporter.ts';
export { trackFaults } from './fault-tracker.ts';
export {
  accessLogOption,
  addAuthOptions,
  addListenOptions,
  addTlsOptions,
  authFromOptions,
  certificateFromOptions,
  createCommand,
  integer,
  logLevelOption,
  portOption,
  trueOrFalse,
} from './flags.ts';
export { createHealth, type Health, type HealthCheck } from './health.ts';
export { reportIgnored } from './ignored.ts';
export { keepNumbersAsText } from './json-body.ts';
export { checkPorts, hostAndPort, listen, listenHost } from './listen-address.ts';
export { authMetrics, certificateMetrics, serviceMetrics } from './metrics.ts';
export { rejectForeignPage } from './origin.ts';
export { parseYaml, unambiguousNumber } from './parse-yaml.ts';
export {
  isFromPeer,
  openLog,
  openPeerPort,
  openTunnel,
  PeerAgent,
  type PeerKeys,
  type PeerPort,
  type Place,
} from './peer-port.ts';
export { codedErrorOf, notFoundError, PROBLEM_MEDIA_TYPE, type Problem, problemMediaType } from './problem.ts';
export { createProblemLog } from './problem-log.ts';
export { createProcessKey, type ProcessKey, pinOf, pinOfPeer } from './process-key.ts';
export { printable, runProgram, UsageError } from './program.ts';
export { createRateLimit, type RateLimit } from './rate-limit.ts';
export { createService, isWebSocket, type ServiceLimits, type ServiceOptions } from './service.ts';
export { createShutdown, installShutdown, type Shutdown, type ShutdownStep } from './shutdown.ts';
export { readTextFile } from './text-file.ts';
