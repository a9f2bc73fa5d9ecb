// Submits cluster state commands to the council and decodes the results.
import { decodeResult, encodeCommand } from '../../../runtime/cluster/commands/command-codec.ts'
import { Fault } from '../../../runtime/fault.ts'
import { refusalFault } from './refusal-fault.ts'
import type { Council } from '../../../runtime/cluster/council/council.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'

export class Proposals {
  readonly #council: () => Council

  constructor(council: () => Council) {
    this.#council = council
  }

  /**
   * A rejected command is returned as a result. @throws {Fault} `council-unreachable` `council-full`
   * `council-stopped` `proposal-forbidden`
   */
  async propose(command: Command): Promise<CommandResult> {
    const { answer, isAnswerLost } = await this.#council().propose(encodeCommand(command))
    if (!isAnswerLost) return decodeResult(answer)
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
    throw refusalFault(`Cannot do "${command.type}"`, code, { why })
  }
}
