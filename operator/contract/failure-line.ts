/**
 * Returns the line of a container's output that explains why it exited. The output mixes stderr with the JSON log on
 * stdout, in no fixed order, and the log continues during the shutdown that follows an error.
 */
export function failureLine(output: string | undefined): string | undefined {
  const lines = output?.trim().split('\n') ?? [];
  return (
    lines.findLast((line) => /^SLUICE_[A-Z_]+: /.test(line)) ??
    // Skip stack frames, and JSON lines. The kubelet keeps only the end of the output, so the first may lack its start.
    lines.findLast((line, index) => /^[^\s{}]/.test(line) && !(index === 0 && line.endsWith('}'))) ??
    lines.findLast((line) => /"level":"(?:error|fatal)"/.test(line)) ??
    lines.at(-1)
  );
}
