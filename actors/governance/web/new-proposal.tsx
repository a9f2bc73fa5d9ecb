// The dialog that opens a proposal.
import { Dialog, Field, Form, call, navigate, parseJson } from 'troupe/inspector'
import type { ReactElement } from 'react'
import type { Proposal } from '../voting/types.ts'

type Values = Record<'title' | 'text' | 'rule' | 'unitMs' | 'command' | 'data', string> & {
  duration: number | undefined
  quorum: number | undefined
}

const units = [
  { value: '60000', label: 'minutes' },
  { value: '3600000', label: 'hours' },
  { value: '86400000', label: 'days' },
]

export function NewProposalDialog({ onClose }: { onClose: () => void }): ReactElement {
  async function create({
    title,
    text,
    rule,
    duration,
    unitMs,
    quorum,
    command,
    data,
  }: Values): Promise<void> {
    const name = command.trim()
    const { id } = await call<Proposal>('proposal create', {
      title,
      quorum,
      text: text || undefined,
      rule: rule || undefined,
      duration: duration === undefined ? undefined : Math.round(duration * Number(unitMs)),
      kind: name === '' ? 'decision' : 'command',
      payload: name === '' ? parseJson(data) : { name, input: parseJson(data) },
    })
    onClose()
    navigate('proposals', { id })
  }
  return (
    <Dialog title="New proposal" onClose={onClose}>
      <Form<Values> onSubmit={create} submit="Open the vote">
        <Field label="Title" name="title" required />
        <Field label="Description" name="text" rows={3} />
        <Field
          label="Rule"
          name="rule"
          options={[{ value: '', label: 'default' }, 'majority', 'two-thirds', 'quadratic']}
        />
        <div className="toolbar">
          <Field label="Duration" name="duration" type="number" min={0} placeholder="Default" />
          <Field label="Unit" name="unitMs" options={units} defaultValue="3600000" />
        </div>
        <Field label="Quorum in percent" name="quorum" type="number" />
        <Field
          label="Command"
          name="command"
          hint="Optional. It runs once, as an administrator, if the vote passes."
        />
        <Field label="Data" name="data" rows={2} hint="Optional JSON; the command's input." />
      </Form>
    </Dialog>
  )
}
