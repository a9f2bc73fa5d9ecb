// The dialog that opens a proposal.
import { Dialog, Field, Form, call, navigate, parseJson } from 'troupe/inspector'
import type { ReactElement } from 'react'
import type { Proposal } from '../voting/types.ts'

type Values = Record<'title' | 'text' | 'rule' | 'duration' | 'command' | 'data', string> & {
  quorum: number | undefined
}

export function NewProposalDialog({ onClose }: { onClose: () => void }): ReactElement {
  async function create({ title, text, rule, duration, quorum, command, data }: Values): Promise<void> {
    const name = command.trim()
    const { id } = await call<Proposal>('proposal create', {
      title,
      quorum,
      text: text || undefined,
      rule: rule || undefined,
      duration: duration || undefined,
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
        <Field label="Duration" name="duration" hint="Such as 30m or 48h. Leave empty for the default." />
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
