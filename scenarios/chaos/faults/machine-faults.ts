// Machine faults: CPU limits, frozen threads, file descriptor exhaustion and disk errors.
import { ProcessControl } from '../hosts/process-control.ts'
import type { ChaosFault, Target, Undo } from './chaos-fault.ts'

const machine = { lane: 'nodes', aims: ['leader', 'follower'] } as const

export const machineFaults: readonly ChaosFault[] = [
  {
    ...machine,
    name: 'starve',
    tells: 'limits the node to 10% of a core',
    needs: ['cpu-groups'],
    lastsMs: [1_000, 6_000],
    begin: processFault((control) => control.limitCpu(0.1)),
  },
  {
    ...machine,
    name: 'thread-freeze',
    tells: 'freezes the worker threads, but not the main thread',
    needs: ['freezer'],
    threadsMin: 1,
    lastsMs: [500, 4_000],
    begin: processFault((control) => control.freeze((name) => name.startsWith('troupe-'))),
  },
  {
    ...machine,
    name: 'no-handles',
    tells: 'exhausts the file descriptors',
    needs: ['prlimit'],
    lastsMs: [1_000, 5_000],
    begin: processFault((control) => control.limitOpenFiles()),
  },
  {
    ...machine,
    name: 'disk-slow',
    tells: 'delays each disk sync by 0.2 s',
    needs: ['strace'],
    store: 'excluded',
    lastsMs: [1_000, 5_000],
    begin: processFault((control) => control.inject('fdatasync,fsync:delay_enter=200000')),
  },
  {
    ...machine,
    name: 'disk-full',
    tells: 'fails writes with ENOSPC',
    needs: ['strace'],
    store: 'excluded',
    lastsMs: [500, 4_000],
    begin: processFault((control) => control.inject('pwrite64:error=ENOSPC')),
  },
  {
    ...machine,
    name: 'disk-broken',
    tells: 'fails syncs with EIO, then restarts the node',
    needs: ['strace'],
    store: 'excluded',
    lastsMs: [500, 4_000],
    begin: diskFaultWithRestart('fdatasync,fsync:error=EIO'),
  },
]

function controlOf({ cluster, victim }: Target): ProcessControl {
  return new ProcessControl(cluster.testbed.record, cluster.member(victim).pid)
}

export function processFault(
  take: (control: ProcessControl) => Promise<Undo>,
): (target: Target) => Promise<Undo> {
  return (target) => take(controlOf(target))
}

/** A node whose disk has failed gives up its actors and needs a restart. */
function diskFaultWithRestart(injection: string): (target: Target) => Promise<Undo> {
  return async (target) => {
    const { cluster, victim } = target
    const revert = await controlOf(target).inject(injection)
    return async () => {
      await revert()
      await cluster.running.get(victim)?.kill()
      await cluster.restart(victim)
    }
  }
}
