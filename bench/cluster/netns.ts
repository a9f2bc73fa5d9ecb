// Runs jobs in a private network namespace, where they can partition and throttle the network.
import { spawnSync } from 'node:child_process'
import { Subprocess } from './subprocess.ts'
import type { Repetition, Sample } from '../workload.ts'

export type NetnsJob = 'bulk' | 'cut'

/** Each repetition has a namespace of its own. */
export async function inNetns(job: NetnsJob): Promise<Repetition> {
  await Promise.resolve()
  return async () => {
    await using subprocess = await Subprocess.start({ entry: 'netns-entry', input: job, hasOwnNetns: true })
    return await subprocess.next<Sample>()
  }
}

const probe = [
  'ip link set lo up',
  'tc qdisc add dev lo root tbf rate 200mbit burst 256kb latency 50ms',
  'ip link add bridge type bridge',
  'ip link add cable type veth peer name wall',
].join(' && ')

/** Probes with a temporary namespace. Returns the reason if these jobs cannot run here. */
export function netnsUnavailable(): string | undefined {
  const { status } = spawnSync('unshare', ['--net', 'sh', '-c', probe], { stdio: 'ignore' })
  return status === 0
    ? undefined
    : 'it requires root, unshare, ip, tc, and kernel support for bridges, veth and tbf'
}
