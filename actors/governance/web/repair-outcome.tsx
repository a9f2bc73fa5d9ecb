// Says what has come of a repair whose proposal has passed. The healing loop carries it out, so the incident knows.
import { Notice, useCommand } from 'troupe/inspector'
import type { ReactElement } from 'react'

interface Incident {
  readonly attempts: readonly { readonly id: string; readonly outcome?: string }[]
}

const failures: Readonly<Record<string, string>> = {
  failed: 'the repair has failed',
  ineffective: 'the repair did not help',
  harmful: 'the repair made things worse',
  cancelled: 'the repair was cancelled',
}

export function RepairOutcome({ proposal, incident }: { proposal: string; incident: number }): ReactElement {
  const { data } = useCommand<Incident>('healing incident', { id: incident }, { refreshMs: 5_000 })
  const failure = failures[data?.attempts.find(({ id }) => id === proposal)?.outcome ?? '']
  if (failure === undefined) return <Notice tone="good">The proposal was accepted.</Notice>
  return <Notice tone="warn">The proposal was accepted, but {failure}.</Notice>
}
