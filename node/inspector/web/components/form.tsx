// Forms and labelled fields.
import { useId, useState } from 'react'
import { refuseRounding } from '../data/io.ts'
import { ErrorNotice } from './states.tsx'
import { useAction } from './action.ts'
import { markSubmitted } from './typed-text.ts'
import type { ActionProps } from './action.ts'
import type { InputHTMLAttributes, ReactNode } from 'react'

interface FormProps<V> extends ActionProps {
  /** Receives the fields by name: text, or a boolean, number or File for those input types. */
  readonly onSubmit: (values: V) => unknown
  /** The button's label. */
  readonly submit: string
  readonly inline?: boolean
  /** Clears the fields after a successful submission. */
  readonly reset?: boolean
  readonly children?: ReactNode
}

export function Form<V = Record<string, string>>({
  onSubmit,
  submit,
  inline,
  reset,
  children,
  ...options
}: FormProps<V>): ReactNode {
  const [error, setError] = useState<unknown>()
  const action = useAction(options)
  const send = async (form: HTMLFormElement): Promise<void> => {
    setError(undefined)
    const fields = [...form.querySelectorAll<HTMLInputElement>('[name]')]
    await onSubmit(Object.fromEntries(fields.map((field) => [field.name, valueOf(field)])) as V)
    markSubmitted(form)
    if (reset) form.reset()
  }
  return (
    <form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault()
        void action.run(() => send(event.currentTarget), setError)
      }}
    >
      <div className={inline ? 'toolbar' : 'stack'}>
        {children}
        <button className="button primary" {...action.buttonProps}>
          {submit}
        </button>
      </div>
      {error !== undefined && (
        <div ref={reveal}>
          <ErrorNotice error={error} />
        </div>
      )}
    </form>
  )
}

/** On a phone, the button is often the last thing on the screen. */
function reveal(notice: HTMLElement | null): void {
  notice?.scrollIntoView({ block: 'nearest' })
}

function valueOf(field: HTMLInputElement): unknown {
  if (field.type === 'checkbox') return field.checked
  if (field.type === 'file') return field.files?.[0]
  if (field.type !== 'number') return field.value
  refuseRounding(field.value)
  return field.value === '' ? undefined : field.valueAsNumber
}

interface FieldProps extends Omit<InputHTMLAttributes<HTMLElement>, 'onChange'> {
  readonly label: string
  readonly hint?: ReactNode
  /** Makes it a select. */
  readonly options?: readonly (string | { readonly value: string; readonly label: string })[]
  /** Makes it a text area. */
  readonly rows?: number
  /** A checkbox reports `true` or `false` as text. */
  readonly onChange?: (value: string) => void
}

export function Field({ label, hint, options, rows, onChange, ...attributes }: FieldProps): ReactNode {
  const id = useId()
  const isCheckbox = attributes.type === 'checkbox'
  const props = {
    ...attributes,
    id,
    'aria-describedby': hint === undefined ? undefined : `${id}-hint`,
    onChange: ({ target }: { target: { value: string; checked?: boolean } }) =>
      onChange?.(isCheckbox ? String(target.checked) : target.value),
  }
  const choices = options?.map((option) =>
    typeof option === 'string' ? { value: option, label: option } : option,
  )
  return (
    <div className={isCheckbox ? 'field checkbox' : 'field'}>
      <label htmlFor={id}>{label}</label>
      {choices ? (
        <select {...props}>
          {choices.map((choice) => (
            <option key={choice.value} value={choice.value}>
              {choice.label}
            </option>
          ))}
        </select>
      ) : rows ? (
        <textarea rows={rows} spellCheck={false} {...props} />
      ) : (
        <input step={attributes.type === 'number' ? 'any' : undefined} {...props} />
      )}
      {hint !== undefined && (
        <small id={`${id}-hint`} className="muted">
          {hint}
        </small>
      )}
    </div>
  )
}

/** A required field. `isNew` lets a password manager suggest a password, instead of filling in the saved one. */
export function PasswordField({ isNew, ...field }: FieldProps & { isNew?: boolean }): ReactNode {
  const autoComplete = isNew ? 'new-password' : 'current-password'
  return <Field name="password" type="password" autoComplete={autoComplete} required {...field} />
}
