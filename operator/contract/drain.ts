/**
 * The interface between the operator and the drain agent, a Go program. workloads/drain/contract_test.go checks the
 * agent against it.
 */
export const drainAgent = {
  /** The file name of the agent's binary. */
  program: 'drain',
  /** The drain agent's subcommands: `install FOLDER`, and `wait`, which takes the flags below. */
  install: 'install',
  wait: 'wait',
  flags: {
    port: '--port',
    mode: '--mode',
    quiet: '--quiet',
    deadline: '--deadline',
    message: '--message',
    live: '--live',
    hook: '--hook',
    /** The container's own preStop hook, as a JSON `LifecycleHandler` with a numeric port. */
    preStop: '--pre-stop',
  },
  /** The subcommand that a webhook gate's pod runs, and its flags. The URL is its last argument. */
  webhook: { command: 'webhook', header: '--header', body: '--body' },
  modes: ['auto', 'connection', 'request', 'hook'],
  /**
   * The port that serves live counts during a drain. It is below the ephemeral range, so no outgoing connection uses
   * it.
   */
  livePort: 29090,
  /**
   * The environment variable that gives `install` the pod's UID. `POST /deadline/<seconds>/<UID>` on the live port then
   * shortens the drain, and `POST /release/<port>/<UID>` switches a port to the mode Request.
   */
  podUidVariable: 'SLUICE_POD_UID',
  /**
   * The variables that give `install` each port's mode, as in `8080=Connection,9090=Ignore`, and the value `Before` if
   * the container's own hook starts with the drain.
   */
  portModesVariable: 'SLUICE_PORT_MODES',
  preStopVariable: 'SLUICE_PRE_STOP',
  /**
   * The variables that give `install` lists of seconds: the periods of the pod's readiness probes, and the grace periods
   * of the probes that restart the app's container.
   */
  probePeriodsVariable: 'SLUICE_PROBE_PERIODS',
  restartGraceVariable: 'SLUICE_RESTART_GRACE_SECONDS',
  /** The variable that gives `install` the app's own grace period. */
  appGraceVariable: 'SLUICE_APP_GRACE_SECONDS',
  portModes: ['Connection', 'Request', 'Immediate', 'Ignore'],
  /**
   * The value of the `sluiceDrain` field, which distinguishes the drain agent's report from an app's own termination
   * message.
   */
  format: 1,
  fields: [
    'sluiceDrain',
    'phase',
    'drained',
    'closedByApp',
    'open',
    'idle',
    'oldestSeconds',
    'startedAt',
    'seconds',
    'deadlineSeconds',
    'notDrained',
    'notDrainedPorts',
    'clients',
  ],
  /**
   * The phases in a report:
   * - `holding`: the preStop hook was still delaying the app's shutdown when the report was written.
   * - `finished`: no connections were open anymore.
   * - `handed`: open connections were left to the app's own shutdown.
   * - `expired`: open connections were left to the app because the deadline had passed.
   * - `blinded`: sockets could not be counted.
   */
  phases: ['holding', 'finished', 'handed', 'expired', 'blinded'],
} as const;
