// Replaces the provider's nodes one at a time. `cluster upgrade` and `cluster rollback` move, convert and judge the state.
import * as v from 'valibot'
import { argsOf, text } from '../../shared/settings.ts'
import { errorText } from '../../shared/values.ts'
import { knownProblems, regressions } from '../finding.ts'
import { storePath } from '../knowledge/store.ts'
import { actionFailed } from './action.ts'
import { awaitNode, isLive, managedNode, movableRoots, replaceNode, undrainNode } from './node-operations.ts'
import { canRollBack, compareVersions, rollBack, upgradeTo } from './rollout.ts'
import type { Action, Loop } from './action.ts'

/** Roots that return to an upgraded node, so that the new release is judged under load. */
const canaryRootsMax = 20
const warmUpSamples = 5
const watchMsMost = 3_600_000

export interface UpgradeBaseline {
  readonly nodes: readonly {
    readonly name: string
    readonly release: string
    readonly roots: readonly string[]
  }[]
  readonly findings: readonly string[]
}

interface Deployment {
  readonly release: string
  /** It returns to a release that has run before, which needs no trial. */
  readonly isRollback?: true
}

export function addUpgradeAction(loop: Loop): void {
  const upgrade: Action<Deployment, UpgradeBaseline> = {
    name: 'upgrade',
    risk: 'high',
    cost: 0.8,
    timeoutMs: 6 * 3_600_000,
    isIdempotent: true,
    isExclusive: true,
    parse: (args) => ({
      release: argsOf({ release: text, isRollback: v.optional(v.unknown()) })(args).release,
      ...(args['isRollback'] === true && { isRollback: true }),
    }),
    describe: ({ release }) => `Deploy the release ${release}`,
    async prepare() {
      const managed = await (await loop.findProvider()).list()
      if (managed.length === 0) throw actionFailed('The provider manages no nodes')
      const nodes = managed.map(({ name, release }) => ({
        name,
        release,
        roots: movableRoots(loop, name)
          .filter((root) => root !== storePath)
          .slice(0, canaryRootsMax),
      }))
      return { nodes, findings: knownProblems(await loop.analysis(), (await loop.store.view()).open) }
    },
    async run({ args, before, signal }) {
      const untried: string[] = []
      for (const [index, { name, roots }] of before.nodes.entries()) {
        await deploy(loop, name, args, signal)
        await returnRoots(loop, name, roots)
        const percent = Math.ceil((100 * (index + 1)) / before.nodes.length)
        if (!(await judge(loop, { name, percent, known: before.findings }, signal))) untried.push(name)
      }
      const problem = `The release is untried on ${untried.join(', ')}, where no request has succeeded, or none to the types whose version it changes`
      const needsTrial = args.isRollback !== true
      if (needsTrial && untried.length === before.nodes.length) throw actionFailed(problem)
      const notes = [...(untried.length > 0 ? [problem] : []), ...unmanagedNotes(loop, before)]
      return notes.length === 0 ? undefined : { note: notes.join('. ') }
    },
    async undo({ before, signal }) {
      for (const { name, release, roots } of before.nodes.toReversed()) {
        await deploy(loop, name, { release, isRollback: true }, signal)
        await returnRoots(loop, name, roots)
      }
      // Throws if a node was lost together with the only code that can read some state.
      await canRollBack(loop, signal)
    },
  }
  loop.addAction(upgrade)
}

async function deploy(
  loop: Loop,
  name: string,
  { release, isRollback }: Deployment,
  signal: AbortSignal,
): Promise<void> {
  const current = await managedNode(loop, name)
  if (current.release !== release) await convertIfLast(loop, name, isRollback === true, signal)
  if (current.release !== release || !isLive(current)) await replaceNode(loop, name, signal, { release })
  else {
    // While the replacement starts, a draining member is the process that is leaving.
    if (current.isRunning) await undrainNode(loop, name)
    await awaitNode(loop, name, signal)
  }
  const { release: actual } = await managedNode(loop, name)
  if (actual !== release) throw actionFailed(`${name} runs ${actual} instead of ${release}`)
}

/**
 * Only the code that wrote some state can downgrade it, so that must happen before its last node stops. A release that
 * is not known to be older may also be newer, which needs no conversion. If it is older, `cluster upgrade` fails.
 */
async function convertIfLast(
  loop: Loop,
  name: string,
  isRollback: boolean,
  signal: AbortSignal,
): Promise<void> {
  const { others, older } = compareVersions(loop, name)
  if (older.length === 0 || older.length < others.length) return
  // The command ignores the shards of a draining member.
  await undrainNode(loop, name)
  if (isRollback || (await canRollBack(loop, signal))) await rollBack(loop, signal)
}

function unmanagedNotes(loop: Loop, { nodes }: UpgradeBaseline): string[] {
  const { newer, older } = compareVersions(loop, nodes[0]?.name ?? '')
  const names = [...new Set([...newer, ...older])].join(', ')
  return names === ''
    ? []
    : [`Replace ${names} by hand: the provider does not manage them, and they run other versions`]
}

async function returnRoots(loop: Loop, name: string, roots: readonly string[]): Promise<void> {
  const { node, log } = loop.app
  for (const root of new Set(roots).difference(new Set(movableRoots(loop, name)))) {
    await node.admin.move(root, { node: name }).catch((error: unknown) => log.warn(errorText(error)))
  }
}

/** Gives a replaced node its share of the state, and returns whether any request succeeded there. */
async function judge(
  loop: Loop,
  {
    name,
    percent,
    known,
  }: { readonly name: string; readonly percent: number; readonly known: readonly string[] },
  signal: AbortSignal,
): Promise<boolean> {
  if (compareVersions(loop, name).newer.length > 0) {
    await rollBack(loop, signal)
    return true
  }
  const { confirmSamples, verifySamples, intervalMs } = loop.app.config
  // Long enough for the loop to confirm what callers do not see, such as a failing check.
  const watchMs = Math.min(watchMsMost, (warmUpSamples + confirmSamples + verifySamples) * intervalMs)
  const hasTriedVersions = await upgradeTo(loop, { node: name, percent, watchMs }, signal)
  await awaitNode(loop, name, signal)
  const analysis = await loop.analysis()
  const [regression] = analysis === undefined ? [] : regressions(analysis, known)
  if (regression !== undefined) throw actionFailed(`After the upgrade of ${name}: ${regression.summary}`)
  const health = analysis?.nodes.find(({ node }) => node === name)
  return (
    hasTriedVersions && (health?.operations ?? health?.traffic ?? []).some(({ succeeded }) => succeeded > 0)
  )
}
