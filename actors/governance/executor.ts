// Runs the command of a passed proposal on the node that claims it first.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { executionLeaseMsMax, proposal } from './proposal.ts'
import { shorten } from './voting/input.ts'
import type { AppContext, Caller } from 'troupe'

/** The result is not stored: every viewer can read a proposal, and a result may be a token. */
export async function execute(app: AppContext, id: string): Promise<void> {
  const { node, signal } = app
  const ref = node.entity(proposal, id)
  const token = randomUUID()
  const claim = { token, node: node.name }
  const command = await ref.ask('claim', claim, { retry: { signal } })
  if (command === undefined) return
  const finished = new AbortController()
  const renew = (): Promise<unknown> => ref.ask('claim', claim)
  app.upkeep(executionLeaseMsMax / 4, `renew the lease on "${id}"`, renew, finished.signal)
  const caller: Caller = { id: `proposal:${id}`, roles: ['admin'], kind: 'system' }
  let error: string | undefined
  try {
    await app.call(command.name, command.input, { caller, signal })
  } catch (thrown) {
    error = shorten(Fault.wrap(thrown, 'command-failed', `Cannot run "${command.name}"`).message)
  }
  finished.abort()
  await ref.ask('report', { token, error }, { retry: { signal } })
}
