// A monotonic clock shared by all processes on the machine.

export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000
}
