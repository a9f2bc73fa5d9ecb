// Implements `node.admin` on the admin commands and the statistics queries.
import { drain } from './built-in/cluster/drain.ts'
import { erase } from './built-in/entities/erase.ts'
import { execute } from './framework/dispatch/execute.ts'
import { findActor, listActors } from './admin/statistics/list-actors.ts'
import { inputOf } from './framework/input.ts'
import { kill } from './built-in/actors/kill.ts'
import { move } from './built-in/placement/move.ts'
import { nodeHotspots } from './admin/statistics/hotspots.ts'
import { nodeLatencies } from './admin/statistics/latencies.ts'
import { nodeReports, nodeStatistics } from './admin/statistics/node-statistics.ts'
import { nodeProfile } from './admin/repair/profile.ts'
import { readRunningMessage } from './admin/repair/running-message.ts'
import { setGuards } from './admin/repair/guards.ts'
import { restart } from './built-in/actors/restart.ts'
import { resume } from './built-in/actors/resume.ts'
import { routes } from './built-in/routes/routes.ts'
import { stop } from './built-in/actors/stop.ts'
import { suspend } from './built-in/actors/suspend.ts'
import { keepTasks } from './admin/repair/keep-tasks.ts'
import { tenantErase } from './built-in/tenants/erase.ts'
import { tenantPage } from './built-in/tenants/export.ts'
import { linesOfPages } from '../../runtime/durable/self-node.ts'
import type { ActorTarget, NodeAdmin } from './node-admin.ts'
import type { Command } from './framework/define.ts'
import type { CommandNode } from './framework/context.ts'

export function createAdmin(node: CommandNode): NodeAdmin {
  async function run<I, D>(command: Command<I, D>, given: Record<string, unknown>): Promise<D> {
    return await execute(node, command, inputOf(command, given) as I, { signal: newSignal() })
  }
  return {
    statistics: () => nodeStatistics.run(node, null, newSignal()),
    latencies: () => nodeLatencies.run(node, null, newSignal()),
    nodes: () => nodeReports(node),
    actors: (query = {}) => listActors(node, query),
    hotspots: (query = {}) => nodeHotspots(node, query, newSignal()),
    profile: (kind) => nodeProfile(node, kind, newSignal()),
    guard: (guards, leaseMs) => setGuards(node, { guards, leaseMs }, newSignal()),
    runningMessage: (actor, options) =>
      readRunningMessage(node, { ...options, path: pathOf(actor) }, newSignal()),
    actor: (actor) => findActor(node, pathOf(actor)),
    restart: (actor, options) => run(restart, { actor: pathOf(actor), timeout: options?.timeoutMs }),
    kill: async (actor) => void (await run(kill, { actor: pathOf(actor) })),
    stop: async (actor) => void (await run(stop, { actor: pathOf(actor) })),
    suspend: (actor) => run(suspend, { actor: pathOf(actor) }),
    resume: (actor) => run(resume, { actor: pathOf(actor) }),
    async move(actor, to, options) {
      await using _ = options?.keepsTasks === true ? await keepTasks(node, pathOf(actor)) : undefined
      return await run(move, {
        actor: pathOf(actor),
        to: 'node' in to ? to.node : String(to.thread),
        timeout: options?.timeoutMs,
        dryRun: options?.dryRun,
      })
    },
    erase: (actor, { timeoutMs, ...options } = {}) =>
      run(erase, { ...options, actor: pathOf(actor), timeout: timeoutMs }),
    exportTenant: (tenant) => linesOfPages((after) => tenantPage(node, tenant, after)),
    exportTenantPage: (tenant, after) => tenantPage(node, tenant, after ?? undefined),
    eraseTenant: (tenant) => run(tenantErase, { tenant }),
    routes: async () => (await run(routes, {})).routes,
    drain: (name, options) => run(drain, { ...options, node: name }),
  }
}

function pathOf(actor: ActorTarget): string {
  return typeof actor === 'string' ? actor : actor.path
}

function newSignal(): AbortSignal {
  return new AbortController().signal
}
