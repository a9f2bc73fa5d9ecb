// Lets a registered learner enter a join code.
import { Field, Form, call, t, translateMessage } from 'troupe/inspector'
import type { ReactNode } from 'react'

async function join(values: Record<string, string>): Promise<void> {
  try {
    await call('academy class join', values)
  } catch (error) {
    const { code, message } = error as { code?: string; message: string }
    if (
      code !== 'class-joined' ||
      !confirm(t('{message}. Leave it?', { message: translateMessage(message) }))
    )
      throw error
    await call('academy class join', { ...values, leave: true })
  }
}

export function JoinClass({ code }: { code?: string | undefined }): ReactNode {
  return (
    <Form inline submit={t('Join the class')} success={t('You have joined the class')} onSubmit={join}>
      <Field label={t('Join code')} name="code" defaultValue={code} autoComplete="off" required />
    </Form>
  )
}
