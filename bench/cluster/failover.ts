// The `kill`, `stop` and `cut` workloads: one of three nodes crashes, pauses or is partitioned.
import { execFileSync } from 'node:child_process'
import { BenchCluster } from './bench-cluster.ts'
import { inNetns } from './netns.ts'
import { measureFailovers } from './measure-failover.ts'
import type { Subprocess } from './subprocess.ts'
import type { Repetition, Sample, Workload } from '../workload.ts'

export const kill: Workload = { troupe: () => onOneMachine('kill', (subprocess) => void subprocess.kill()) }
export const stop: Workload = { troupe: () => onOneMachine('stop', (subprocess) => subprocess.stop()) }
export const cut: Workload = { troupe: () => inNetns('cut') }

async function onOneMachine(
  workload: 'kill' | 'stop',
  lose: (subprocess: Subprocess) => void,
): Promise<Repetition> {
  const cluster = await BenchCluster.found()
  await cluster.join('b')
  const start = (): Promise<Subprocess> => cluster.join('c')
  return () => measureFailovers({ workload, cluster, start, lose, cleanUp })
}

function cleanUp(subprocess: Subprocess): Promise<void> {
  return subprocess.kill()
}

/** The subnet prefix. The first node is host 1. */
const network = '10.77.0'

/** Must run in its own network namespace. Each other node gets a namespace, with a veth pair to a bridge here. */
export async function measureCuts(): Promise<Sample> {
  ip('link set lo up')
  ip('link add bridge type bridge')
  ip(`addr add ${network}.1/24 dev bridge`)
  ip('link set bridge up')
  const cluster = await BenchCluster.found([`/ip4/${network}.1/tcp/0`])
  await joinInNetns(cluster, 'b', 2)
  return await measureFailovers({
    workload: 'cut',
    cluster,
    start: () => joinInNetns(cluster, 'c', 3),
    lose: () => ip('link set cable3 down'),
    cleanUp: async (subprocess) => {
      // Delete the veth pair now: the kernel removes a namespace only some time after its last process.
      ip('link del cable3')
      await subprocess.kill()
    },
  })
}

function joinInNetns(cluster: BenchCluster, name: string, host: number): Promise<Subprocess> {
  return cluster.join(name, {
    listen: [`/ip4/${network}.${host}/tcp/0`],
    connect: (pid) => {
      ip(`link add cable${host} type veth peer name wall netns ${pid}`)
      ip(`link set cable${host} master bridge up`)
      const there = (words: string): void => run('nsenter', `--net=/proc/${pid}/ns/net ip ${words}`)
      there('link set lo up')
      there(`addr add ${network}.${host}/24 dev wall`)
      there('link set wall up')
    },
  })
}

function ip(words: string): void {
  run('ip', words)
}

function run(program: string, words: string): void {
  execFileSync(program, words.split(' '), { stdio: ['ignore', 'ignore', 'inherit'] })
}
