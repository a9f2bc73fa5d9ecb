// Line editing in the browser's terminal.
import { expect, test, vi } from 'vitest'
import { LineEditor } from '../../../node/inspector/web/widgets/line-editor.ts'

test.each([
  ['edits at the cursor', 'ac😀\u007F\u001B[Db\r', ['abc']],
  ['runs pasted lines in order', 'one\r\rtwo\r', ['one', 'two']],
  ['recalls history', 'one\rtwo\r\u001B[A\u001B[A!\r', ['one', 'two', 'one!']],
  ['completes the common prefix', 'why s\t\r', ['why shop/']],
  ['cancels a command and drops what was typed ahead', 'wait\rlost\r\u0003next\r', ['wait', 'next']],
])('%s', async (_, keys, expected) => {
  const lines: string[] = []
  const editor = new LineEditor({ cols: 80, write() {} }, () => ({
    complete: () => ({ word: 's', candidates: ['shop/a', 'shop/b'] }),
    async onLine(line, { signal }) {
      lines.push(line)
      if (line === 'wait') await new Promise((resolve) => signal.addEventListener('abort', resolve))
    },
  }))
  editor.input(keys)
  await vi.waitFor(() => expect(lines).toEqual(expected), 20_000)
})
