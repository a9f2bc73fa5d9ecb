// The console in a terminal.
import { call, client, Page, Terminal, useSession } from '../index.ts'
import type { LineContext } from '../index.ts'
import type { ReactNode } from 'react'

async function run(line: string, { write, signal, columns, quitOn }: LineContext): Promise<void> {
  for await (const output of client().stream('console', { line, columns, color: true }, { signal })) {
    const { text, quitKey } = output as { text: string; quitKey?: string }
    if (quitKey !== undefined) quitOn(quitKey)
    write(text)
  }
}

export default function Console(): ReactNode {
  const { node } = useSession()
  return (
    <Page title="Console" description="Tab completes, Ctrl-C cancels and Shift-Tab leaves the terminal">
      <Terminal
        label="Console"
        prompt={`${node}> `}
        greeting='Type "help" to list the commands.'
        height="max(320px, 100vh - 150px)"
        onLine={run}
        complete={(line) => call('complete', { line })}
      />
    </Page>
  )
}
