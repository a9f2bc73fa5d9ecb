// Probes for the host capabilities that faults require.
import { Grip } from './grip.ts'
import { Namespaces } from './namespaces.ts'
import { raiseWeather } from './weather.ts'
import { RunRecord } from './run-record.ts'
import { spawn } from 'node:child_process'
import type { Loosen } from './grip.ts'

export type Need = keyof typeof probes

/** Each probe returns why the capability is unavailable, or undefined. */
const probes = {
  namespaces: () => Namespaces.lack(),
  'cpu-groups': () => lackOf('the cgroup v1 cpu controller is unavailable', (grip) => grip.starve(0.5)),
  freezer: () => lackOf('the cgroup v1 freezer is unavailable', (grip) => grip.freeze(() => true)),
  prlimit: () => lackOf('prlimit cannot change a limit', (grip) => grip.holdFiles()),
  weather: lackOfWeather,
  strace: () => lackOf('strace cannot attach to a process', (grip) => grip.inject('fdatasync:error=EIO')),
} as const satisfies Readonly<Record<string, () => Promise<string | undefined>>>

/** Maps each missing capability to the reason. */
export async function lacksOf(needs: Iterable<Need>): Promise<ReadonlyMap<Need, string>> {
  const lacks = new Map<Need, string>()
  for (const need of new Set(needs)) {
    const why = await probes[need]()
    if (why !== undefined) lacks.set(need, why)
  }
  return lacks
}

async function lackOfWeather(): Promise<string | undefined> {
  const lack = await Namespaces.lack()
  if (lack !== undefined) return lack
  try {
    await using net = await Namespaces.open(2)
    const calm = await raiseWeather(net, {}, '')
    await calm()
    return undefined
  } catch (error) {
    return `network emulation is unavailable: ${error instanceof Error ? error.message : String(error)}`
  }
}

/** Tries the operation on an idle process. */
async function lackOf(what: string, take: (grip: Grip) => Promise<Loosen>): Promise<string | undefined> {
  const record = await RunRecord.begin()
  const child = spawn('sleep', ['60'], { stdio: 'ignore' })
  try {
    const loosen = await take(new Grip(record, child.pid ?? 0))
    await loosen()
    return undefined
  } catch (error) {
    return `${what}: ${error instanceof Error ? error.message : String(error)}`
  } finally {
    child.kill('SIGKILL')
    await record.clear()
  }
}
