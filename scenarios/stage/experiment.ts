// Injects the faults of the chaos harness into a scenario, and judges them by its steady states.
import { Fault } from '../../runtime/faults/fault.ts'
import { suggestName } from '../../runtime/faults/suggest-name.ts'
import { writerOf } from '../../runtime/cluster/state/replicas/replica-set.ts'
import { pause } from '../../runtime/time/pause.ts'
import { voterIdOf } from '../../node/cluster/consensus/voter-id.ts'
import { allFaults, faultNamed } from '../chaos/faults/catalogue.ts'
import { victimsOf } from '../chaos/faults/chaos-fault.ts'
import { appRoots } from '../testing/app/app-actors.ts'
import { checkKnown, faultImpossible } from './environment.ts'
import { simulatedFaults } from './simulated-faults.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { ChaosFault } from '../chaos/faults/chaos-fault.ts'
import type { Environment, FaultOptions, FaultReport, Kinds, Mode } from './environment.ts'
import type { SteadyState } from './steady-state.ts'

/** These act for their whole duration before they return. */
const selfTimed: ReadonlySet<string> = new Set(['tour', 'hog'])

/** The part of a scenario that decides where its faults can run. */
interface FaultNeeds {
  readonly faults?: readonly string[]
  readonly kinds?: Kinds
  readonly serves?: boolean
}

/** The mode `local` also checks what this machine allows, before it starts a node. @throws {Fault} `scenario-invalid` `act-impossible` */
export function checkFaults(
  mode: Mode,
  { faults = [], kinds = {}, serves }: FaultNeeds,
  count: number,
): void {
  for (const { name, nodesMin = 1 } of faults.map(requireFault)) {
    const refuse = (why: string): never => {
      throw faultImpossible(mode, name, why)
    }
    if (mode === 'attach') refuse('the nodes are managed externally')
    if (mode === 'sim' && !Object.hasOwn(simulatedFaults, name))
      refuse(`the simulator has only ${Object.keys(simulatedFaults).join(', ')}`)
    if (count < nodesMin) refuse(`it needs ${nodesMin} nodes, and the scenario has ${count}`)
    if (mode === 'local' && (serves === true || Object.keys(kinds).length > 0))
      refuse('the testbed has neither "serves" nor "kinds"')
  }
}

function requireFault(name: string): ChaosFault {
  const fault = faultNamed(name)
  if (fault !== undefined) return fault
  const near = suggestName(
    name,
    allFaults.map((one) => one.name),
  )
  throw new Fault('scenario-invalid', `Cannot inject "${name}": there is no such fault`, {
    hint: near === undefined ? 'List them with "troupe chaos faults".' : `Did you mean "${near}"?`,
  })
}

export interface Experiment {
  readonly environment: Environment
  readonly steadyStates: readonly SteadyState[]
  readonly random: Random
  readonly mode: Mode
  say(text: string): void
}

/** @throws {Fault} `command-failed` a steady state does not hold · `node-unknown` `actor-unknown`, or what a probe throws */
export async function runFault(
  experiment: Experiment,
  name: string,
  options: FaultOptions,
): Promise<FaultReport> {
  const { environment, steadyStates, random, say } = experiment
  const fault = requireFault(name)
  for (const steady of steadyStates) judge(steady, await steady.measure(Promise.resolve()), `before ${name}`)
  const victims = await aim(experiment, fault, options.on)
  const { lastsMs = Math.round((fault.lastsMs[0] + fault.lastsMs[1]) / 2) } = options
  const label = `${name} on ${victims.join(', ')}`
  const disrupt = async (): Promise<void> => {
    say(`${label} begins`)
    const untilMs = environment.clock.now() + lastsMs
    const undo = await environment.inject?.({ name, victims, random, lastsMs })
    const hasActed = selfTimed.has(name) || undo === undefined
    await pause(environment.clock, hasActed ? Math.max(0, untilMs - environment.clock.now()) : lastsMs)
    await undo?.()
  }
  if (name === 'tour' && experiment.mode === 'sim')
    say('simulated nodes share their module variables; use --mode local to find data that is kept in one')
  if (name === 'flood')
    say("the flood goes to the harness's own actors, which only compete with the scenario's")
  const roots = appRoots(environment.node)
  const disrupting = disrupt()
  const measuring = Promise.all(
    steadyStates.map(async (steady) => ({ steady, result: await steady.measure(disrupting) })),
  )
  // A probe that throws must not leave the fault in place.
  await Promise.allSettled([disrupting, measuring])
  await disrupting
  const measured = await measuring
  const outages = measured.map(({ steady, result }) => [steady.what, Math.round(result.outageMs)] as const)
  say(`${label} has ended${outages.map(([what, ms]) => `; longest outage of "${what}": ${ms} ms`).join('')}`)
  for (const { steady, result } of measured) judge(steady, result, `during ${label}`)
  if (name === 'tour') await judgeTour(experiment, roots, victims)
  return { victims, outagesMs: Object.fromEntries(outages) }
}

/** A tour that has moved nothing must not look like one that the actors have survived. */
async function judgeTour(
  { environment: { node }, say }: Experiment,
  before: ReturnType<typeof appRoots>,
  nodes: readonly string[],
): Promise<void> {
  const stayed = appRoots(node).filter(({ path, epoch }) =>
    before.some((root) => root.path === path && root.epoch === epoch),
  )
  for (const { path, node: host } of stayed) {
    try {
      await node.apps.call('move', { actor: path, to: nodes.find((name) => name !== host) })
    } catch (error) {
      if (!Fault.is(error) || error.code === 'state-unmovable') throw error
      say(`${path} has not moved: ${error.message}`)
    }
  }
}

function judge(
  { what, withinMs }: SteadyState,
  { outageMs, fault }: Awaited<ReturnType<SteadyState['measure']>>,
  when: string,
): void {
  if (outageMs <= withinMs) return
  const last = fault === undefined ? '' : `; an attempt failed with ${fault.code}: ${fault.message}`
  throw new Fault(
    'command-failed',
    `The steady state "${what}" did not hold ${when}: its outage took ${Math.round(outageMs)} ms, and ${withinMs} ms are allowed${last}`,
    { hint: 'Check the timeline, or raise withinMs.' },
  )
}

/** The script's node is never a victim, so an actor that it hosts moves first. */
async function aim(
  { environment, random, say }: Experiment,
  { aims }: ChaosFault,
  on: FaultOptions['on'],
): Promise<string[]> {
  const { node, names } = environment
  if (typeof on === 'object') {
    const { path } = on.hosting
    const { node: located } = await node.apps
      .call<{ node?: string }>('info', { actor: path })
      .catch((error: unknown) => {
        if (node.entityManager.register.find(path) === undefined) throw error
        return { node: undefined }
      })
    const facts = node.cluster?.facts
    const shard = facts?.shardOf(path)
    const host = located ?? (shard && facts?.member(writerOf(shard))?.name) ?? node.name
    if (host !== node.name) return [host]
    const [to = ''] = names
    await node.apps.call('move', { actor: facts?.under(path)?.top ?? path, to })
    say(`${path} has moved to ${to}, because the script's node is never disrupted`)
    return [to]
  }
  const elected = node.cluster?.councilClient.council.leader
  const leader = [...(node.cluster?.facts.members() ?? [])].find(
    ({ peer }) => voterIdOf(peer) === elected,
  )?.name
  if (on === 'leader' && leader === node.name)
    say("the leader is the script's node, so the fault goes to another")
  const victims = victimsOf(
    on ?? aims[0] ?? 'all',
    { names, leader: leader === node.name ? undefined : leader },
    random,
  )
  for (const victim of victims) checkKnown(victim, names)
  return victims
}
