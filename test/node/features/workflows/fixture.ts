// Opens one workflow run on a test node.
import { onTestFinished } from 'vitest'
import { defineWorkflow } from 'troupe'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { ManualClock, startTestNode } from '../../../../scenarios/testing/index.ts'
import type { Flow } from 'troupe'

/** Passing the journal of an earlier node stands for a deployment of `body`. */
export async function openRun(
  body: (flow: Flow, input: any) => Promise<unknown>,
  journal = new MemoryJournal(new ManualClock()),
  seed = 1,
) {
  const node = await startTestNode({ journal, seed })
  onTestFinished(() => node.stop())
  const run = node.entity(defineWorkflow('flow', body), 'one')
  /** Sends a message, lets time pass, and returns the status. */
  async function send(message: string, payload?: unknown, ms = 0) {
    await (run as any).ask(message, payload)
    await node.advance(ms)
    return await run.ask('status')
  }
  return { node, journal, run, send, deploy: (next: typeof body) => openRun(next, journal, seed + 1) }
}
