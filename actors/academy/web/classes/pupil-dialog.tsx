// What a teacher can do to a pupil's account.
import { Button, Dialog, Field, Form, PasswordField, Row, call, t } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { LearnerProgress } from '../../world/classes.ts'

export function PupilDialog({
  pupil: { name, isMuted },
  onClose,
}: {
  pupil: LearnerProgress
  onClose: () => void
}): ReactNode {
  const run = async (command: string, values: Record<string, string> = {}): Promise<void> => {
    await call(command, { ...values, name })
    onClose()
  }
  return (
    <Dialog title={name} onClose={onClose}>
      <Form
        inline
        submit={t('Reset password')}
        success={t('The password is reset')}
        onSubmit={(values) => run('academy pupil password', values)}
      >
        <PasswordField label={t('New password')} isNew />
      </Form>
      <Form inline submit={t('Mute for an hour')} onSubmit={(values) => run('academy mute', values)}>
        <Field label={t('Reason')} name="reason" required />
      </Form>
      <Row>
        {isMuted && <Button onClick={() => run('academy unmute')}>{t('Unmute')}</Button>}
        <Button
          danger
          confirm={t('Remove {name}? Their progress stays, and the class gets a new join code.', { name })}
          onClick={() => run('academy pupil remove')}
        >
          {t('Remove from class')}
        </Button>
      </Row>
    </Dialog>
  )
}
