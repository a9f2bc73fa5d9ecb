// The form in which an operator says what has become of a step.
import { useState } from 'react'
import { call, Card, Facts, Field, Form, parseJson } from '../../index.ts'
import { toastOutcome } from './run-parts.tsx'
import type { Acted, Decision } from '../../../../commands/built-in/workflows/actions.ts'
import type { ReactNode } from 'react'

type Answer = 'effect' | 'none' | 'again' | 'end' | 'corrected' | 'undone' | 'accept'

const endAsItIs = 'End the run as it is: undo nothing more'

const choices: Readonly<Record<Decision['kind'], Readonly<Partial<Record<Answer, string>>>>> = {
  undoable: {
    effect: 'It took effect: undo it and the earlier steps',
    none: 'It did not take effect: undo the earlier steps',
    again: 'Try it again with the same key, and go on',
  },
  lasting: {
    effect: 'It took effect: go on with the run',
    none: 'It did not take effect: undo the earlier steps',
    again: 'Try it again with the same key, and go on',
  },
  late: { again: 'Complete the run after all', none: 'Keep its effect, and undo the earlier steps' },
  done: {
    again: 'Go on with the run, and try a failed step again',
    none: 'Keep its effect, and undo the other steps',
  },
  undo: {
    again: 'Try it again now',
    corrected: "Correct the step's recorded result, and try again",
    undone: 'It was undone by hand: go on with the other steps',
  },
  changed: { accept: 'Accept the change: go on with the recorded result' },
  unrecorded: { effect: 'Go on with this result', again: 'Run it again with the same key' },
}

/** A step that has taken effect and cannot be undone leaves no way to keep a cancellation whole. */
const choicesIfCancelled: Readonly<Partial<Record<Answer, string>>> = {
  effect: 'It took effect: withdraw the cancellation, and run the remaining steps',
  none: 'Keep the cancellation: undo the earlier steps, whatever this one did',
}

const questions: Readonly<Record<Decision['kind'], string>> = {
  undoable: 'Did the step take effect?',
  lasting: 'Did the step take effect?',
  late: 'The step has succeeded after the cancellation',
  done: 'The step has taken effect, and cannot be undone',
  undo: 'The step could not be undone',
  changed: 'The code now sends another payload than this run has sent',
  unrecorded: 'The step took effect, but its result is missing',
}

export function RunDecision({
  run,
  decision,
  isCancelled,
}: {
  run: string
  decision: Decision
  isCancelled: boolean
}): ReactNode {
  const { step, idempotencyKey, kind, mayRetry, mayEnd } = decision
  const [answer, setAnswer] = useState('')
  const options = Object.entries({
    ...(isCancelled && kind === 'lasting' ? choicesIfCancelled : choices[kind]),
    ...(mayEnd && { end: endAsItIs }),
  })
    .filter(([value]) => value !== 'again' || mayRetry || kind === 'unrecorded')
    .map(([value, label]) => ({ value, label }))
  const decide = async ({ result = '' }: { result?: string }): Promise<void> => {
    const command = answer === 'again' && kind !== 'unrecorded' ? 'workflow retry' : 'workflow resume'
    const hasValue = answer === 'effect' || answer === 'corrected'
    const value = hasValue ? (parseJson(result) ?? null) : null
    const inputs: Readonly<Record<string, object>> = {
      effect: { result: value },
      corrected: { correctedResult: value },
      none: { forget: true },
      end: { end: true },
      undone: { undone: true },
      accept: { accept: true },
    }
    const input = inputs[answer]
    toastOutcome(await call<Acted>(command, { run, ...input }))
  }
  return (
    <Card title={questions[kind]}>
      {step !== '' && (
        <>
          <Facts items={{ Step: step, 'Idempotency key': <code>{idempotencyKey}</code> }} />
          <p className="muted">If the step passes this key to a provider, look it up there.</p>
        </>
      )}
      <Form submit="Decide" requires="operate" onSubmit={decide}>
        <Field
          label="Outcome"
          required
          options={[{ value: '', label: 'Choose…' }, ...options]}
          value={answer}
          onChange={setAnswer}
        />
        {(answer === 'effect' || answer === 'corrected') && (
          <Field
            label="Result"
            name="result"
            hint="What the step would have returned, as JSON. Empty means null."
          />
        )}
      </Form>
    </Card>
  )
}

/** Ends the attempt of a step that hangs. The operator confirms by choosing the step. */
export function EndStep({ run, steps }: { run: string; steps: readonly string[] }): ReactNode {
  const [step, setStep] = useState('')
  const end = async (): Promise<void> =>
    toastOutcome(await call<Acted>('workflow resume', { run, endStep: step }))
  return (
    <Card title="End a step that hangs">
      <p className="muted">
        The attempt fails with an unknown outcome, and is repeated if the step has attempts left. Its code may
        go on running.
      </p>
      <Form submit="End the attempt" requires="operate" onSubmit={end}>
        <Field
          label="Running step"
          required
          options={[
            { value: '', label: 'Choose…' },
            ...steps.map((name) => ({ value: name, label: `Yes, end "${name}"` })),
          ]}
          value={step}
          onChange={setStep}
        />
      </Form>
    </Card>
  )
}
