/** The forwarding options of a member without authentication, all of whose routes need the leader. */
export const forwardEverything = {
  isSecured: false,
  isForLeader: (): boolean => true,
  isRepeatable: (): boolean => false,
  hasUnknownKey: (): boolean => false,
};
