// Load faults: message floods, misbehaving code and unauthenticated connections.
import { nothingToUndo } from './chaos-fault.ts'
import { programArgs } from '../members/program-args.ts'
import type { ChaosFault, Target, Undo } from './chaos-fault.ts'
import type { LoadRequest, ThreadFaultKind } from '../members/load-injection.ts'

const load = { lane: 'load', aims: ['leader', 'follower'], needs: [] } as const

export const loadFaults: readonly ChaosFault[] = [
  {
    ...load,
    name: 'tour',
    tells: "moves all roots, and an app's shards, between nodes repeatedly",
    aims: ['all'],
    nodesMin: 2,
    lastsMs: [1_000, 5_000],
    async begin({ cluster, victims: nodes, lastsMs: ms }) {
      const [first = ''] = nodes
      const tours = cluster.roots.map((root) => cluster.member(first).ask({ do: 'tour', root, nodes, ms }))
      await Promise.all([
        ...tours,
        cluster.hasApp && cluster.member(first).ask({ do: 'tour-app', nodes, ms }),
      ])
      return nothingToUndo
    },
  },
  {
    ...load,
    name: 'poison',
    tells: "sends two poison messages to each built-in root, and crashes an app's roots and entities",
    lastsMs: [500, 2_000],
    begin: injectOnTarget(({ cluster }) => [
      ...[...cluster.roots, ...cluster.roots].map((root) => ({ do: 'poison', root }) as const),
      ...(cluster.hasApp ? [{ do: 'crash-app' } as const] : []),
    ]),
  },
  {
    ...load,
    name: 'flood',
    tells: "sends a burst of 20,000 messages to each built-in root, and none to an app's actors",
    lastsMs: [500, 2_000],
    begin: injectOnTarget(({ cluster }) =>
      cluster.roots.map((root) => ({ do: 'flood', root, count: 20_000 })),
    ),
  },
  {
    ...load,
    name: 'stall',
    tells: 'blocks the main event loop',
    lastsMs: [300, 4_000],
    begin: injectOnTarget(({ lastsMs: ms }) => [{ do: 'stall', ms }]),
  },
  {
    ...load,
    name: 'hog',
    tells: 'allocates and discards memory in a tight loop',
    lastsMs: [1_000, 4_000],
    begin: injectOnTarget(({ lastsMs: ms }) => [{ do: 'hog', ms }]),
  },
  {
    ...load,
    name: 'clock-jump',
    tells: 'shifts the wall clock by up to an hour either way, then restores it',
    lastsMs: [500, 5_000],
    async begin({ cluster, victim, random }) {
      const member = cluster.member(victim)
      await member.ask({ do: 'skew', ms: random.integer(7_200_000) - 3_600_000 })
      return () => member.ask({ do: 'skew', ms: 0 })
    },
  },
  {
    ...load,
    name: 'intruder',
    tells: 'opens 40 concurrent connections that send garbage, a partial handshake, or nothing',
    lastsMs: [1_000, 6_000],
    begin({ cluster, victim, random }) {
      const { testbed } = cluster
      const host = cluster.hostOf(victim)
      const args = [testbed.address(host), String(testbed.port(host)), String(random.next())]
      // From the next host, if there is one.
      const child = testbed.run((host % testbed.count) + 1, [...programArgs('intruder'), ...args])
      child.stdout.resume()
      child.stderr.resume()
      return Promise.resolve(async () => void child.kill('SIGKILL'))
    },
  },
  ...(
    [
      ['spin', 'an endless loop in a worker thread'],
      ['exit', 'process.exit in a worker thread'],
      ['throw', 'an uncaught error in a worker thread'],
      ['heap', 'a worker thread fills its heap'],
      ['buffers', 'unbounded off-heap allocation in a worker thread'],
    ] as const
  ).map(([how, tells]): ChaosFault => threadFault(how, tells)),
]

function threadFault(how: ThreadFaultKind, tells: string): ChaosFault {
  return {
    ...load,
    name: `thread-${how}`,
    tells,
    threadsMin: 1,
    lastsMs: [1_500, 3_000],
    begin: injectOnTarget(() => [{ do: 'sabotage', how }]),
  }
}

/** Sends the requests to the target node. */
function injectOnTarget(of: (target: Target) => readonly LoadRequest[]): (target: Target) => Promise<Undo> {
  return async (target) => {
    const member = target.cluster.member(target.victim)
    await Promise.all(of(target).map((request) => member.ask(request)))
    return nothingToUndo
  }
}
