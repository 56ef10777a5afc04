/**
 * An annotation on the Lease of a pod: the errors that the pod keeps logging, as one message. It is absent while there
 * are none. An order book without a replicated log has only its leader Lease.
 */
export const FAULTS_KEY = 'sluice.dev/faults';
