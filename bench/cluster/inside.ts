// Runs jobs in a private network namespace, where they can partition and throttle the network.
import { spawnSync } from 'node:child_process'
import { Partner } from './partner.ts'
import type { Repetition, Sample } from '../workload.ts'

export type InsideJob = 'bulk' | 'cut'

/** Each repetition has a namespace of its own. */
export async function inside(job: InsideJob): Promise<Repetition> {
  await Promise.resolve()
  return async () => {
    await using partner = await Partner.start({ entry: 'inside-entry', input: job, isApart: true })
    return await partner.next<Sample>()
  }
}

const trial = [
  'ip link set lo up',
  'tc qdisc add dev lo root tbf rate 200mbit burst 256kb latency 50ms',
  'ip link add bridge type bridge',
  'ip link add cable type veth peer name wall',
].join(' && ')

/** Probes with a temporary namespace. Returns the reason if these jobs cannot run here. */
export function missingInside(): string | undefined {
  const { status } = spawnSync('unshare', ['--net', 'sh', '-c', trial], { stdio: 'ignore' })
  return status === 0
    ? undefined
    : 'it requires root, unshare, ip, tc, and kernel support for bridges, veth and tbf'
}
