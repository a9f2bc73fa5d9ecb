// Probes for the host capabilities that faults require.
import { ProcessControl } from './process-control.ts'
import { Namespaces } from './namespaces.ts'
import { startEmulation } from './network-emulation.ts'
import { RunRecord } from './run-record.ts'
import { spawn } from 'node:child_process'
import type { Revert } from './process-control.ts'

export type Capability = keyof typeof probes

/** Each probe returns why the capability is unavailable, or undefined. */
const probes = {
  namespaces: () => Namespaces.unavailableReason(),
  'cpu-groups': () =>
    probeProcessControl('the cgroup v1 cpu controller is unavailable', (control) => control.limitCpu(0.5)),
  freezer: () =>
    probeProcessControl('the cgroup v1 freezer is unavailable', (control) => control.freeze(() => true)),
  prlimit: () => probeProcessControl('prlimit cannot change a limit', (control) => control.limitOpenFiles()),
  weather: probeEmulation,
  strace: () =>
    probeProcessControl('strace cannot attach to a process', (control) =>
      control.inject('fdatasync:error=EIO'),
    ),
} as const satisfies Readonly<Record<string, () => Promise<string | undefined>>>

/** Maps each missing capability to the reason. */
export async function missingCapabilities(
  needs: Iterable<Capability>,
): Promise<ReadonlyMap<Capability, string>> {
  const lacks = new Map<Capability, string>()
  for (const need of new Set(needs)) {
    const why = await probes[need]()
    if (why !== undefined) lacks.set(need, why)
  }
  return lacks
}

async function probeEmulation(): Promise<string | undefined> {
  const lack = await Namespaces.unavailableReason()
  if (lack !== undefined) return lack
  try {
    await using net = await Namespaces.open(2)
    const revert = await startEmulation(net, {}, '')
    await revert()
    return undefined
  } catch (error) {
    return `network emulation is unavailable: ${error instanceof Error ? error.message : String(error)}`
  }
}

/** Tries the operation on an idle process. */
async function probeProcessControl(
  what: string,
  take: (control: ProcessControl) => Promise<Revert>,
): Promise<string | undefined> {
  const record = await RunRecord.begin()
  const child = spawn('sleep', ['60'], { stdio: 'ignore' })
  try {
    const revert = await take(new ProcessControl(record, child.pid ?? 0))
    await revert()
    return undefined
  } catch (error) {
    return `${what}: ${error instanceof Error ? error.message : String(error)}`
  } finally {
    child.kill('SIGKILL')
    await record.clear()
  }
}
