import { expect, test } from 'vitest'
import { Style } from '../../../node/commands/framework/format/style.ts'
import { workflowShow } from '../../../node/commands/built-in/workflows/run.view.ts'

test('a run that a bug has paused shows the line that threw', () => {
  const fault = {
    code: 'workflow-broken',
    message: 'It threw',
    hint: 'Fix it.',
    details: { line: 'app.ts:27' },
  }
  const run = { path: 'loan/1', status: 'paused', fault, steps: [], signals: [] }
  expect(workflowShow.print(run as never, new Style({ env: {}, isTerminal: false }))).toContain(
    'Line: app.ts:27',
  )
})
