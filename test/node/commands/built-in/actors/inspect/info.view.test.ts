// The command info of a durable actor: what it has in the journal.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { account } from '../../../../../../scenarios/stories/hello/account.ts'
import { info } from '../../../../../../node/commands/built-in/actors/inspect/info.view.ts'
import { info as verb } from '../../../../../../node/commands/built-in/actors/inspect/info.ts'
import { execute } from '../../../../../../node/commands/framework/dispatch/execute.ts'
import { Style } from '../../../../../../node/commands/framework/format/style.ts'

test('the last record of a durable actor is shown, and none of another', async () => {
  await using node = await startTestNode()
  const ada = await node.spawn(account, 'ada', 'Ada')
  await ada.ask('deposit', 5)
  const { signal } = new AbortController()
  const found = await execute(node, verb, { actor: 'ada' }, { signal })
  expect(found.journal).toEqual({ seq: 1, epoch: 1, letters: 0, durableTimers: 0 })
  const style = new Style({ env: { NO_COLOR: '1' }, isTerminal: false })
  const { print } = info
  expect(print(found, style)).toMatch(/journal +record 1, epoch 1$/m)
  expect(print({ ...found, journal: { seq: 3, epoch: 2, letters: 1, durableTimers: 2 } }, style)).toContain(
    'record 3, epoch 2; 1 reliable message unacknowledged; 2 durable timers',
  )
  expect(print({ ...found, journal: null }, style)).not.toContain('record')
})
