// A form that runs a command and shows why it failed.
import { useState } from 'react'
import type { ReactNode } from 'react'

interface FormProps<Name extends string> {
  readonly label: string
  readonly fields: readonly Name[]
  readonly send: (values: Record<Name, string>) => Promise<unknown>
}

export function Form<Name extends string>({ label, fields, send }: FormProps<Name>): ReactNode {
  const [problem, setProblem] = useState('')
  async function submit(form: HTMLFormElement): Promise<void> {
    try {
      await send(Object.fromEntries(new FormData(form)) as Record<Name, string>)
      form.reset()
      setProblem('')
    } catch (error) {
      setProblem((error as Error).message)
    }
  }
  return (
    <form
      aria-label={label}
      onSubmit={(event) => {
        event.preventDefault()
        void submit(event.currentTarget)
      }}
    >
      {fields.map((name) => (
        <input
          key={name}
          name={name}
          aria-label={name}
          placeholder={name}
          type={name === 'password' ? name : 'text'}
        />
      ))}
      <button>{label}</button>
      {problem && <p role="alert">{problem}</p>}
    </form>
  )
}
