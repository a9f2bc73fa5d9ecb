// Actions on actors: restart, respawn, move, isolate, suspend and resize.
import * as v from 'valibot'
import { flag, whole } from '../../shared/schemas.ts'
import { argsOf, text } from '../../shared/settings.ts'
import { actionFailed } from './action.ts'
import { setAside } from './set-aside.ts'
import { moveConsent, unlessDeclared } from '../plan/consent.ts'
import type { ActorStatistics, Definition, Node, PoolStatus, RootOptions } from 'troupe'
import type { Action, Loop } from './action.ts'

/** False is left out, so that equal requests have equal arguments. */
const consent = v.optional(
  v.pipe(
    v.nullish(flag),
    v.transform((isGiven) => (isGiven === true ? true : undefined)),
  ),
)

interface Target {
  readonly actor: string
}

interface Move extends Target {
  readonly keepsTasks?: boolean | undefined
}

const restart = (loop: Loop): Action<Target, { node: string; restarts: number }> => ({
  name: 'restart',
  risk: 'low',
  cost: 0.2,
  isIdempotent: true,
  isDestructive: true,
  parse: argsOf({ actor: text }),
  describe: ({ actor }) => `Restart ${actor}`,
  suggest({ kind, actor }) {
    if (actor === undefined) return undefined
    const args = { actor: actor.path }
    const declaration = unlessDeclared(actor.isDisposable, 'isDisposable: true', actor.definition)
    // A durable actor would recover the same state.
    if (kind === 'stuck' || (kind === 'leak' && !actor.isDurable)) return { args, risk: 'low', declaration }
    if (kind === 'crash-loop' && actor.parent !== null) return { args: { actor: actor.parent } }
    // The busiest actor of a growing heap is a guess, and outside its state a restart frees only its resources.
    return kind === 'heap-growth' && actor.hasResources === true ? { args } : undefined
  },
  async prepare(context) {
    const { node, restarts } = await locate(context.node, context.args.actor)
    return { node, restarts }
  },
  async run({ id, node, args, finding, before, isResumed }) {
    const now = await locate(node, args.actor)
    if (isResumed && (now.node !== before.node || now.restarts !== before.restarts)) return undefined
    if (finding.kind !== 'stuck') return void (await node.admin.restart(args.actor, { timeoutMs: 50_000 }))
    // A restart would wait for the handler. After a kill, the supervisor restarts the actor with its mailbox.
    return now.status === 'busy' ? await setAside(loop, { id, actor: args.actor, node: now.node }) : undefined
  },
})

const move: Action<Move & { to: string }, string> = {
  name: 'move',
  risk: 'low',
  cost: 0.3,
  isIdempotent: true,
  parse: argsOf({ actor: text, to: text, keepsTasks: consent }),
  describe: ({ actor, to }) => `Move ${actor} to ${to}`,
  suggest({ kind, actor, node }, { targets }) {
    const to = targets.find((name) => name !== node)
    if (actor === undefined || to === undefined || !['cpu-hog', 'crash-loop'].includes(kind)) return undefined
    return moveConsent({ actor: actor.root, to }, actor.hasTasks === false)
  },
  prepare: async ({ node, args }) => (await locate(node, args.actor)).node,
  run: ({ node, args }) => moveTo(node, args, { node: args.to }),
  undo: ({ node, args, before }) => moveTo(node, args, { node: before }),
}

const isolate: Action<Move & { thread: number }, number> = {
  name: 'isolate',
  risk: 'low',
  cost: 0.1,
  isIdempotent: true,
  parse: argsOf({ actor: text, thread: whole(1, 63), keepsTasks: consent }),
  describe: ({ actor, thread }) => `Isolate ${actor} on thread ${thread}`,
  suggest({ kind, actor }) {
    if (kind !== 'cpu-hog' || actor?.freeThread === undefined) return undefined
    return moveConsent({ actor: actor.root, thread: actor.freeThread }, actor.hasTasks === false)
  },
  prepare: async ({ node, args }) => (await locate(node, args.actor)).thread,
  run: ({ node, args }) => moveTo(node, args, { thread: args.thread }),
  undo: ({ node, args, before }) => moveTo(node, args, { thread: before }),
}

const suspend: Action<Target> = {
  name: 'suspend',
  risk: 'high',
  cost: 0.9,
  isIdempotent: true,
  parse: argsOf({ actor: text }),
  describe: ({ actor }) => `Suspend ${actor} until an operator resumes it`,
  suggest({ kind, actor }) {
    if (kind === 'backlog' && actor?.mainSender !== undefined) return { args: { actor: actor.mainSender } }
    if (actor === undefined || !['leak', 'cpu-hog', 'crash-loop'].includes(kind)) return undefined
    return { args: { actor: actor.path } }
  },
  run: ({ node, args }) => node.admin.suspend(args.actor),
  undo: ({ node, args }) => node.admin.resume(args.actor),
}

function respawn({ app: { node } }: Loop): Action<Target> {
  const declarationOf = (path: string): object | undefined =>
    node.apps.specs
      .flatMap((spec) => Object.entries(spec.singletons ?? {}))
      .find(([name]) => name === path)?.[1]
  return {
    name: 'respawn',
    risk: 'low',
    cost: 0.1,
    isIdempotent: true,
    parse: argsOf({ actor: text }),
    describe: ({ actor }) => `Start ${actor} again`,
    suggest: ({ kind, subject }) =>
      kind === 'actor-down' && declarationOf(subject) !== undefined
        ? { args: { actor: subject } }
        : undefined,
    async run({ args: { actor } }) {
      const declared = declarationOf(actor)
      if (declared === undefined) throw actionFailed(`No app declares the singleton ${actor}`)
      const root = 'definition' in declared ? declared : { definition: declared }
      const {
        definition,
        args = [],
        ...options
      } = root as RootOptions & { definition: Definition<unknown[]>; args?: unknown[] }
      await node.spawn(definition, { ...options, name: actor, isSingleton: true }, ...args)
    },
  }
}

function resize({ app, store }: Loop): Action<Target & { size: number }, { size: number; declared: number }> {
  async function setSize(path: string, size: number, declared: number): Promise<void> {
    await app.ref(path).ask('resizePool', size, { timeoutMs: 30_000 })
    await store.commit({
      type: 'poolSizes',
      key: path,
      value: size === declared ? undefined : { size, declared },
    })
  }
  return {
    name: 'resize',
    risk: 'low',
    cost: 0.1,
    isIdempotent: true,
    isCumulative: true,
    raisesThroughput: true,
    parse: (args) => argsOf({ actor: text, size: whole(1, app.config.poolSizeMax) })(args),
    describe: ({ actor, size }) => `Resize the pool ${actor} to ${size}`,
    async prepare({ args }) {
      const { size } = (await app.ref(args.actor).ask('poolStatus')) as PoolStatus
      return { size, declared: (await store.view()).poolSizes.get(args.actor)?.declared ?? size }
    },
    run: ({ args, before }) => setSize(args.actor, args.size, before.declared),
    undo: ({ args, before }) => setSize(args.actor, before.size, before.declared),
  }
}

export function addActorActions(loop: Loop): void {
  loop.addAction(restart(loop))
  loop.addAction(respawn(loop))
  loop.addAction(move)
  loop.addAction(isolate)
  loop.addAction(suspend)
  loop.addAction(resize(loop))
}

async function locate(node: Node, path: string): Promise<ActorStatistics> {
  const actor = await node.admin.actor(path)
  if (actor === undefined) throw actionFailed(`No responding thread runs ${path}`)
  return actor
}

async function moveTo(
  node: Node,
  { actor: path, keepsTasks = false }: Move,
  to: { node: string } | { thread: number },
): Promise<void> {
  const now = await locate(node, path)
  if ('node' in to ? now.node !== to.node : now.thread !== to.thread)
    await node.admin.move(path, to, { keepsTasks })
}
