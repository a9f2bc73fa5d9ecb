// Lets a registered learner enter a join code.
import { useEffect } from 'react'
import { Field, Form, call, t, toast, translateMessage, useSession } from 'troupe/inspector'
import type { ReactNode } from 'react'

const invitationKey = 'academy invitation'
/** On a shared computer, someone else may sign in later. */
const invitationMs = 600_000

function join(values: Record<string, string>): Promise<{ class: string }> {
  return call<{ class: string }>('academy class join', values).catch((error: unknown) => {
    const { code, message } = error as { code?: string; message: string }
    if (
      code !== 'class-joined' ||
      !confirm(t('{message}. Leave it?', { message: translateMessage(message) }))
    )
      throw error
    return call<{ class: string }>('academy class join', { ...values, leave: true })
  })
}

/** Keeps the code of a class's link in this tab while its visitor signs in. An empty code forgets it. */
export function keepInvitation(code: string): void {
  sessionStorage.setItem(invitationKey, JSON.stringify({ code, untilMs: Date.now() + invitationMs }))
}

/** Empty if there is none, or if it has expired. */
export function keptInvitation(): string {
  const { code = '', untilMs = 0 } = JSON.parse(sessionStorage.getItem(invitationKey) ?? '{}') as {
    code?: string
    untilMs?: number
  }
  return Date.now() > untilMs ? '' : code
}

/** Joins the class whose link the pupil opened before signing in. A link alone never enrols a user who is signed in. */
export function useInvitation(): void {
  const isStaff = useSession().can('teacher')
  useEffect(() => {
    const code = keptInvitation()
    sessionStorage.removeItem(invitationKey)
    if (code === '' || isStaff) return
    join({ code }).then(
      (joined) => toast(t('You are in the class {name}', { name: joined.class })),
      (error: unknown) =>
        toast(`${t('You have not joined the class.')} ${translateMessage((error as Error).message)}`, 'bad'),
    )
  }, [isStaff])
}

export function JoinClass({ code }: { code?: string | undefined }): ReactNode {
  return (
    <Form inline submit={t('Join the class')} success={t('You have joined the class')} onSubmit={join}>
      <Field label={t('Join code')} name="code" defaultValue={code} autoComplete="off" required />
    </Form>
  )
}
