// Keeps the result of an app's read current for a client.
//
// Callers share a result only as long as the read has never looked at its caller. A shared run is given no caller at
// all, so nothing of one user can reach another. If it asks for one, each of its watchers gets a run of its own.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../../runtime/faults/declaration.ts'
import { asRefusal } from '../../../../runtime/handlers/look-alikes.ts'
import { isOutage } from '../../../../runtime/protocol/outage.ts'
import { liveHubOf } from '../../../features/live-views/live-hub.ts'
import { asObject, checkDepth } from '../json.ts'
import { readName } from '../client-message.ts'
import { requestInvalid } from '../fault-status.ts'
import { validateInput } from '../../../commands/framework/validate-input.ts'
import { tenantRolesOf } from '../../../commands/framework/access.ts'
import type { WatchedCall } from '../../../apps/app-read.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { Computed, Watch } from '../../../features/live-views/live-hub.ts'
import type { Watcher } from '../../../features/live-views/shared-value.ts'
import type { Node } from '../../../node.ts'

export interface AcceptedRead {
  readonly isInTenant: boolean
  /** Resolves with whether the caller still has the same roles in the read's tenant. */
  authorize(caller: Caller): Promise<boolean>
  watch(watcher: Watcher): Watch
}

const personalReads = new WeakSet<object>()
const isPersonal = new Fault('access-lost', 'Cannot share a read that depends on its caller', {
  hint: 'Repeat the request.',
})

/** @throws {Fault} `command-unknown` `request-invalid` `auth-required` `access-denied` `argument-invalid` */
export async function acceptRead(
  node: Node,
  given: Caller,
  { name, input: sent = {} }: Readonly<Record<string, unknown>>,
): Promise<AcceptedRead> {
  const { runner } = node.apps
  const hub = liveHubOf(node)
  checkDepth(sent)
  const input = asObject(sent)
  const command = await runner.find(readName('name', name))
  const { caller, scope } = await runner.authorize(command, input, given)
  const tenantRoles = tenantRolesOf(caller)
  const authorize = async (now: Caller): Promise<boolean> =>
    isDeepStrictEqual(tenantRolesOf((await runner.authorize(command, input, now)).caller), tenantRoles)
  if (command.isRead !== true)
    throw requestInvalid(`"${command.name}" is not made by defineRead, so it cannot be watched`)

  const computed = (isShared: boolean): Computed => ({
    name: JSON.stringify([command.name, input, isShared || [caller, tenantRoles]]),
    // A refusal, such as for a member who was removed, must take the last value off the page.
    isFinal: (fault) => !hasTrait(fault, 'lagging') && !isOutage(fault),
    async compute(dependencies) {
      const usesCaller = (): void => {
        personalReads.add(command)
        if (isShared) throw isPersonal
      }
      const call = {
        caller,
        scope,
        signal: new AbortController().signal,
        progress() {},
        watched: { dependencies, usesCaller } satisfies WatchedCall,
      }
      const [outcome] = await Promise.allSettled([
        command.run(await validateInput(command, structuredClone(input)), call),
      ])
      // The read may have caught the fault.
      if (isShared && personalReads.has(command)) throw isPersonal
      if (outcome.status === 'rejected')
        throw Fault.wrap(asRefusal(outcome.reason), 'command-failed', `Cannot run "${command.name}"`)
      return outcome.value
    },
  })

  function watch(watcher: Watcher): Watch {
    let current: Watch = hub.watchComputed(computed(!personalReads.has(command)), {
      viewer: watcher.viewer,
      send: (members) => watcher.send(members),
      stalled: (fault) => watcher.stalled(fault),
      fail(fault) {
        if (fault !== isPersonal) return watcher.fail(fault)
        current.end()
        current = hub.watchComputed(computed(false), watcher)
      },
    })
    return {
      resume: () => current.resume(),
      refresh: () => current.refresh(),
      catchUp: () => current.catchUp(),
      end: () => current.end(),
    }
  }
  return { isInTenant: scope?.kind === 'tenant', authorize, watch }
}
