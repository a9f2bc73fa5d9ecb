// What the pages of workflow runs share.
import { Badge, Button, call, navigate, toast } from '../../index.ts'
import { plural } from '../../data/format.ts'
import { outcomeText } from '../../../../commands/built-in/workflows/outcome-text.ts'
import type { Acted } from '../../../../commands/built-in/workflows/actions.ts'
import type { ReactNode } from 'react'
import type { Tone } from '../../index.ts'

const tones: Readonly<Record<string, Tone>> = {
  running: 'info',
  completed: 'good',
  paused: 'warn',
  compensating: 'warn',
  failing: 'bad',
  failed: 'bad',
}

export function toneOf(status: string): Tone {
  return tones[status] ?? 'neutral'
}

export function RunStatus({ status }: { status: string }): ReactNode {
  return <Badge tone={toneOf(status)}>{status}</Badge>
}

const active = ['queued', 'running', 'paused', 'compensating', 'failing']

const actions = [
  {
    name: 'retry',
    label: 'Retry',
    statuses: ['failed', 'failing', 'paused'],
    effect: 'The failed step runs again in',
  },
  { name: 'resume', label: 'Resume', statuses: ['paused'], effect: 'Steps start again in' },
  {
    name: 'pause',
    label: 'Pause',
    statuses: active.filter((one) => one !== 'paused'),
    effect: 'No more steps start in',
  },
  {
    name: 'cancel',
    label: 'Cancel',
    statuses: [...active, 'failed'],
    effect: 'Completed steps are compensated in',
  },
  {
    name: 'delete',
    label: 'Delete',
    statuses: ['completed', 'failed', 'cancelled'],
    effect: 'This permanently deletes the input, steps and result of',
  },
]

export function toastOutcome(acted: Acted): void {
  toast(outcomeText(acted), acted.fault === undefined ? 'good' : 'bad')
}

/** @param props.count the number of runs, if the selection is a filter */
export function RunActions({
  status,
  selection,
  count,
  hidden = [],
}: {
  status: string
  selection: object
  count?: number
  hidden?: readonly string[]
}): ReactNode {
  const act = async (name: string): Promise<void> => {
    const acted = await call<Acted>(`workflow ${name}`, { ...selection, atMost: count })
    toastOutcome(acted)
    if (name === 'delete' && 'run' in selection) navigate('runs')
  }
  return actions
    .filter(({ name, statuses }) => statuses.includes(status) && !hidden.includes(name))
    .map(({ name, label, effect }) => (
      <Button
        key={name}
        requires="operate"
        danger={name === 'cancel' || name === 'delete'}
        confirm={`${name === 'cancel' && status === 'failed' ? 'Retry is no longer possible for' : effect} ${count === undefined ? 'this run' : plural(count, 'run')}.`}
        onClick={() => act(name)}
      >
        {count === undefined ? label : `${label} all`}
      </Button>
    ))
}
