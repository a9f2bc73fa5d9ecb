// Submits cluster state commands to the council and decodes the results.
import { decodeResult, encodeCommand } from '../../../runtime/cluster/commands/command-codec.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { notMember, refusalFault } from './refusal-fault.ts'
import type { Council } from '../../../runtime/cluster/council/council.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'

export class Proposals {
  readonly #council: () => Council
  readonly #isFrozen: () => boolean

  /** @param isFrozen whether this node has lost its lease, as a removed one always has */
  constructor(council: () => Council, isFrozen: () => boolean) {
    this.#council = council
    this.#isFrozen = isFrozen
  }

  /**
   * A rejected command is returned as a result. @throws {Fault} `council-unreachable` `council-full`
   * `council-stopped` `proposal-forbidden` `node-expelled`
   */
  async propose(command: Command): Promise<CommandResult> {
    try {
      const { answer, isAnswerLost } = await this.#council().propose(encodeCommand(command))
      if (!isAnswerLost) return decodeResult(answer)
    } catch (fault) {
      // A removed node has no rights until it has rejoined, which it does by itself.
      const isForbidden = Fault.is(fault) && fault.code === 'proposal-forbidden'
      const isJoining = ['join', 'up', 'undrain'].includes(command.type)
      throw isForbidden && !isJoining && this.#isFrozen() ? notMember(`Cannot do "${command.type}"`) : fault
    }
    throw new Fault(
      'council-unreachable',
      `Cannot determine the outcome of "${command.type}": its response was lost`,
      {
        hint: 'Check with "cluster", and retry if it was not applied.',
        outcome: 'unknown',
      },
    )
  }

  /** Like `propose`, but throws if the command is rejected. */
  async order(command: Command): Promise<CommandResult> {
    const answer = await this.propose(command)
    if (answer.type !== 'refused') return answer
    const { code, why } = answer
    // The field `member` names the proposer.
    if (code === 'member-unknown' && 'member' in command) throw notMember(`Cannot do "${command.type}"`)
    throw refusalFault(`Cannot do "${command.type}"`, code, { why })
  }
}
