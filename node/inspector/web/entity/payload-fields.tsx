// The fields of a message's payload, made from its JSON Schema.
import { Field, parseJson } from '../index.ts'
import type { ReactNode } from 'react'

export interface Schema {
  readonly type?: string
  readonly description?: string
  readonly enum?: readonly unknown[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
}

export function PayloadFields({ schema }: { schema: Schema }): ReactNode {
  const { properties, required = [] } = schema
  if (properties === undefined)
    return <ValueField label="Payload" name="payload" schema={schema} required={false} />
  return Object.entries(properties).map(([name, part]) => (
    <ValueField
      key={name}
      label={name}
      name={`payload.${name}`}
      schema={part}
      required={required.includes(name)}
    />
  ))
}

/** An empty field is left out, so that the schema's default applies. */
export function payloadOf(schema: Schema, values: Readonly<Record<string, unknown>>): unknown {
  if (schema.properties === undefined) return valueOf(schema, values['payload'])
  const fields = Object.entries(schema.properties).map(([name, part]) => [
    name,
    valueOf(part, values[`payload.${name}`]),
  ])
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined))
}

function ValueField({
  schema,
  ...field
}: {
  schema: Schema
  label: string
  name: string
  required: boolean
}): ReactNode {
  const { type, description } = schema
  const choices = type === 'boolean' ? [true, false] : schema.enum
  if (choices !== undefined) {
    const options = choices.map((choice) => ({ value: JSON.stringify(choice), label: String(choice) }))
    return <Field {...field} hint={description} options={['', ...options]} />
  }
  if (type === 'string') return <Field {...field} hint={description} />
  if (type === 'number' || type === 'integer') return <Field {...field} hint={description} type="number" />
  return <Field {...field} rows={2} hint="JSON5, or empty for none" />
}

function valueOf(schema: Schema, entered: unknown): unknown {
  if (entered === '') return undefined
  const isText = schema.type === 'string' && schema.enum === undefined
  return typeof entered !== 'string' || isText ? entered : parseJson(entered)
}
