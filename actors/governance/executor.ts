// Runs the command of a passed proposal on the node that claims it first.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { executionLeaseMsMax, proposal } from './proposal.ts'
import { retry, sign } from './requests.ts'
import { shorten } from './voting/input.ts'
import type { AppContext, Caller } from 'troupe'

/** The result is not stored: every viewer can read a proposal, and a result may be a token. */
export async function execute(app: AppContext, id: string): Promise<void> {
  const { node, signal, log } = app
  const ref = node.entity(proposal, id)
  const token = randomUUID()
  const claim = () => ref.ask('claim', sign(node, ref, 'claim', { token, node: node.name }))
  const command = await retry(claim, signal)
  if (command === undefined) return
  const renewal = setInterval(() => {
    claim().catch((fault: unknown) => log.warn(`Cannot renew the lease on "${id}": ${String(fault)}`))
  }, executionLeaseMsMax / 4).unref()
  const caller: Caller = { id: `proposal:${id}`, roles: ['admin'], kind: 'system' }
  let error: string | undefined
  try {
    await app.call(command.name, command.input, { caller, signal })
  } catch (thrown) {
    error = shorten(Fault.wrap(thrown, 'command-failed', `Cannot run "${command.name}"`).message)
  }
  clearInterval(renewal)
  await retry(() => ref.ask('report', sign(node, ref, 'report', { token, error })), signal)
}
