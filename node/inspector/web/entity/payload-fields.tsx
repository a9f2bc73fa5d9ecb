// The fields of a message's payload, made from its JSON Schema.
import { Field, parseJson } from '../index.ts'
import type { ReactNode } from 'react'

export interface Schema {
  readonly type?: string | readonly string[]
  readonly anyOf?: readonly Schema[]
  readonly description?: string
  readonly enum?: readonly unknown[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
}

export function PayloadFields({ schema }: { schema: Schema }): ReactNode {
  const { properties, required = [] } = schema
  if (properties === undefined)
    return <ValueField label="Payload" name="payload" schema={schema} required={isText(schema)} />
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

/** An empty field is left out, so that the schema's default applies, unless it is a required text. */
export function payloadOf(schema: Schema, values: Readonly<Record<string, unknown>>): unknown {
  const read = (part: Schema, name: string, isRequired: boolean): unknown => {
    const entered = values[name]
    const isVerbatim = values[`${name} as text`] === true || (isText(part) && (isRequired || entered !== ''))
    if (isVerbatim || typeof entered !== 'string') return entered
    return parseJson(entered)
  }
  const { properties, required = [] } = schema
  if (properties === undefined) return read(schema, 'payload', true)
  const fields = Object.entries(properties).map(([name, part]) => [
    name,
    read(part, `payload.${name}`, required.includes(name)),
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
  if (type === 'number' || type === 'integer') return <Field {...field} hint={description} type="number" />
  const asText = (label: string): ReactNode => (
    <Field type="checkbox" name={`${field.name} as text`} label={label} />
  )
  if (isText(schema))
    return (
      <>
        <Field {...field} required={false} hint={description} />
        {!field.required && asText('Send it even if it is empty')}
      </>
    )
  return (
    <>
      <Field {...field} rows={2} hint="JSON5, or empty for none" />
      {type === undefined && asText('Send it as plain text')}
    </>
  )
}

/** Includes a text that may be null. */
function isText({ type = [], anyOf = [], enum: choices }: Schema): boolean {
  const types = [type, ...anyOf.map((one) => (one.enum === undefined ? (one.type ?? 'any') : 'enum'))].flat()
  return choices === undefined && types.filter((one) => one !== 'null').join() === 'string'
}
