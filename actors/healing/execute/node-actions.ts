// Actions on nodes: compact, drain, restart, add and remove.
import * as v from 'valibot'
import { argsOf, text } from '../../shared/settings.ts'
import { actionFailed } from './action.ts'
import {
  awaitNode,
  drainNode,
  isLive,
  managedNode,
  memberNumber,
  movableRoots,
  replaceNode,
  undrainNode,
} from './node-operations.ts'
import { reroute } from './reroute.ts'
import type { Action, Loop } from './action.ts'

interface Target {
  readonly node: string
}

/** The process that a restart replaces. */
interface Original {
  readonly member?: number | undefined
  readonly instance?: string | undefined
}

const disruptive = { risk: 'high', isIdempotent: true, isExclusive: true, timeoutMs: 600_000 } as const

function compact({ app }: Loop): Action {
  return {
    name: 'compact',
    risk: 'low',
    cost: 0.2,
    timeoutMs: 600_000,
    isIdempotent: true,
    isLocal: true,
    describe: () => 'Compact the journal',
    suggest: ({ kind }) => (kind === 'disk-full' ? { args: {} } : undefined),
    run: ({ signal }) => app.call('journal compact', {}, { signal }),
  }
}

function drain(loop: Loop): Action<Target> {
  return {
    ...disruptive,
    name: 'drain',
    cost: 0.6,
    // Draining does not free a disk, but the actors are safer elsewhere.
    isCumulative: true,
    parse: argsOf({ node: text }),
    describe: ({ node }) => `Drain ${node}`,
    suggest({ kind, node }, { targets }) {
      const helps = ['disk-full', 'memory-pressure', 'event-loop-lag'].includes(kind)
      return helps && targets.length > 1 && targets.includes(node) ? { args: { node } } : undefined
    },
    run: ({ args }) => drainNode(loop, args.node),
    undo: ({ args }) => undrainNode(loop, args.node),
  }
}

function restartNode(loop: Loop): Action<Target, Original | number | undefined> {
  return {
    ...disruptive,
    name: 'restart-node',
    cost: 0.5,
    parse: argsOf({ node: text }),
    describe: ({ node }) => `Restart the node ${node}`,
    suggest({ kind, node }, { managed = [] }) {
      if (!managed.includes(node)) return undefined
      if (kind === 'node-down') return { args: { node }, risk: 'low' }
      return ['heap-growth', 'memory-pressure', 'event-loop-lag'].includes(kind)
        ? { args: { node } }
        : undefined
    },
    async prepare({ args }) {
      const { instance } = await managedNode(loop, args.node)
      return { member: memberNumber(loop, args.node), instance }
    },
    async run({ args: { node }, finding, before, isResumed, signal }) {
      // Earlier versions stored only the member's number.
      const original: Original = typeof before === 'object' ? before : { member: before }
      const current = await managedNode(loop, node)
      const member = memberNumber(loop, node)
      const isReplaced =
        original.instance === undefined
          ? current.isStarting === true || member !== original.member
          : current.instance !== original.instance
      if (finding.kind === 'node-down' && member !== undefined) await awaitNode(loop, node, signal)
      else if (isResumed && isReplaced && isLive(current))
        await awaitNode(loop, node, signal, original.member)
      else await replaceNode(loop, node, signal, { instance: current.instance })
    },
    undo: ({ args }) => undrainNode(loop, args.node),
  }
}

function addNode(loop: Loop): Action<{ release?: string | undefined }, string[]> {
  const names = async (): Promise<string[]> =>
    (await (await loop.findProvider()).list()).map(({ name }) => name)
  return {
    ...disruptive,
    name: 'add-node',
    cost: 0.5,
    isCumulative: true,
    isRepeatable: true,
    parse: argsOf({ release: v.optional(text) }),
    describe: ({ release }) => (release === undefined ? 'Add a node' : `Add a node with ${release}`),
    prepare() {
      const { nodesMax } = loop.app.config
      if (loop.trustedNodes.length >= nodesMax)
        throw actionFailed(`healing.nodesMax allows ${nodesMax} nodes`)
      return names()
    },
    async run({ id, args, signal }) {
      const name = await (await loop.findProvider()).add({ id, ...args }, signal)
      await awaitNode(loop, name, signal)
      await loop.app.call('cluster spread', {}, { signal })
    },
    async undo({ before, signal }) {
      for (const name of await names()) if (!before.includes(name)) await remove(loop, name, signal)
    },
  }
}

function removeNode(loop: Loop): Action<Target> {
  return {
    ...disruptive,
    name: 'remove-node',
    cost: 0.4,
    parse: argsOf({ node: text }),
    describe: ({ node }) => `Remove the node ${node}`,
    async prepare({ args }) {
      const { nodesMin } = loop.app.config
      await managedNode(loop, args.node)
      if (loop.trustedNodes.filter((name) => name !== args.node).length < nodesMin)
        throw actionFailed(`healing.nodesMin requires ${nodesMin} nodes`)
    },
    run: ({ args, signal }) => remove(loop, args.node, signal),
    undo: ({ args }) => undrainNode(loop, args.node),
  }
}

export function addNodeActions(loop: Loop): void {
  loop.addAction(compact(loop))
  loop.addAction(reroute(loop))
  loop.addAction(drain(loop))
  loop.addAction(restartNode(loop))
  loop.addAction(addNode(loop))
  loop.addAction(removeNode(loop))
}

async function remove(loop: Loop, name: string, signal: AbortSignal): Promise<void> {
  await drainNode(loop, name, { untilRestart: true })
  const staying = movableRoots(loop, name)
  if (staying.length > 0) throw actionFailed(`${name} still runs ${staying.slice(0, 5).join(', ')}`)
  await (await loop.findProvider()).remove(name, signal)
}
