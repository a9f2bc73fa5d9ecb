// Sends a test event to the code in an editor.
import { useState } from 'react'
import { Field, Form, call, parseJson, t } from 'troupe/inspector'
import { handlers, sampleEvents } from '../avatar/protocol.ts'
import type { ReactNode } from 'react'
import type { Handler } from '../avatar/protocol.ts'
import type { Trial } from '../course/trial.ts'

export function TestEvent({ code, onResult }: { code: string; onResult: (trial: Trial) => void }): ReactNode {
  const [event, setEvent] = useState<Handler>('onMessage')
  const send = async ({ data = '' }: Record<string, string>) =>
    onResult(await call<Trial>('avatar try', { code, event, data: parseJson(data) }))
  return (
    <details>
      <summary>{t('Send a test event')}</summary>
      <Form inline submit={t('Send')} onSubmit={send}>
        <Field
          label={t('Event')}
          options={handlers}
          value={event}
          onChange={(name) => setEvent(name as Handler)}
        />
        <Field
          key={event}
          label={t('Its fields')}
          name="data"
          defaultValue={JSON.stringify(sampleEvents[event])}
        />
      </Form>
    </details>
  )
}

export function trialLines({ output, memory }: Trial): string[] {
  const json = JSON.stringify(memory)
  return json === '{}' ? [...output] : [...output, t('→ memory is {json}', { json })]
}
