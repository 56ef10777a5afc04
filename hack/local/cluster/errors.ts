/** Reasons why a cluster operation failed. The error's message is a single sentence for the user. */
export type ClusterErrorCode =
  | 'SLUICE_TOOL_MISSING'
  | 'SLUICE_NOT_PERMITTED'
  | 'SLUICE_DISK_FULL'
  | 'SLUICE_PORT_TAKEN'
  | 'SLUICE_NOT_SUPPORTED'
  | 'SLUICE_CLUSTER_BUSY'
  | 'SLUICE_CLUSTER_IN_USE'
  | 'SLUICE_CLUSTER_DOWN'
  | 'SLUICE_COMMAND_FAILED'
  | 'SLUICE_CLUSTER_BROKEN';

export class ClusterError extends Error {
  override readonly name = 'ClusterError';
  readonly code: ClusterErrorCode;

  constructor(code: ClusterErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
