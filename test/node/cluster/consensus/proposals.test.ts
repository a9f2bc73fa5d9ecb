// Tests the results of council proposals.
import { expect, test } from 'vitest'
import { decodeCommand, encodeResult } from '../../../../runtime/cluster/commands/command-codec.ts'
import { Proposals } from '../../../../node/cluster/consensus/proposals.ts'
import type { CommandResult } from '../../../../runtime/cluster/commands/result.ts'
import type { Council } from '../../../../runtime/cluster/council/council.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'

const drain: Command = { type: 'drain', number: 3 }

function councilOf(answer: CommandResult | undefined): {
  proposals: Proposals
  heard: (Command | undefined)[]
} {
  const heard: (Command | undefined)[] = []
  const council = {
    propose: (bytes: Uint8Array) => {
      heard.push(decodeCommand(bytes))
      const said = answer === undefined ? new Uint8Array(0) : encodeResult(answer)
      return Promise.resolve({ index: 1, answer: said, isAnswerLost: answer === undefined })
    },
  }
  return {
    proposals: new Proposals(
      () => council as unknown as Council,
      () => false,
    ),
    heard,
  }
}

test('submits a command and returns its result', async () => {
  const { proposals, heard } = councilOf({ type: 'done', view: 4 })
  expect(await proposals.propose(drain)).toEqual({ type: 'done', view: 4 })
  expect(heard).toEqual([drain])
})

test('propose returns a rejection and order throws it', async () => {
  const refusal = { type: 'refused', code: 'member-unknown', why: 'there is no member 3' } as const
  const { proposals } = councilOf(refusal)
  expect(await proposals.propose(drain)).toEqual(refusal)
  await expect(proposals.order(drain)).rejects.toMatchObject({ code: 'member-unknown' })
})

test('both report an unknown outcome for a lost response', async () => {
  const { proposals } = councilOf(undefined)
  const lost = { code: 'council-unreachable', outcome: 'unknown' }
  await expect(proposals.propose(drain)).rejects.toMatchObject(lost)
  await expect(proposals.order(drain)).rejects.toMatchObject(lost)
})
