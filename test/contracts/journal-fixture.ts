// Opens and closes a journal for each contract test.
import { expect, test } from 'vitest'
import type { Journal } from '../../runtime/contracts/journal.ts'

/** An empty journal and its lifecycle hooks. */
export interface OpenJournal {
  readonly journal: Journal
  /** Reopens the closed journal, as a new process would. */
  reopen?(): Promise<Journal>
  /** Closes what is open. */
  end(): Promise<void>
}

export type Given = (sentence: string, body: (journal: Journal, open: OpenJournal) => Promise<void>) => void

/** Makes tests that are given a journal each. */
export function givenJournal(make: () => Promise<OpenJournal>): Given {
  return (sentence, body) => {
    test(sentence, async () => {
      const open = await make()
      try {
        await body(open.journal, open)
      } finally {
        await open.end()
      }
    })
  }
}

export function code(expected: string, outcome: string = 'known'): unknown {
  return expect.objectContaining({ code: expected, outcome })
}
