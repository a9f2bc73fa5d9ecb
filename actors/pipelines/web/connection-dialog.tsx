// The form for a connection, generated from the connector's options.
import { useRef, useState } from 'react'
import { Button, Dialog, Facts, Field, Form, parseJson } from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import type { ReactNode } from 'react'
import type { Connector, OptionSpec } from '../connectors/connector.ts'
import type { ConnectionView } from '../service/connector-commands.ts'

const settingsOf = (connector: Connector | undefined) =>
  Object.entries(connector?.options ?? {}).filter(([, { scope }]) => scope === 'connection')

/** The others cannot be read without the options of a task, such as a topic. */
const testable = new Set(['postgres', 'mysql', 'clickhouse', 'http-file'])

export function ConnectionDialog({
  project,
  connection,
  onSaved,
  onClose,
}: {
  project: string
  connection: ConnectionView
  onSaved?: (name: string) => void
  onClose: () => void
}): ReactNode {
  const { data: connectors = [] } = useCommand<Connector[]>('connector types', {})
  const [type, setType] = useState(connection.connector)
  const connector = connectors.find(({ name }) => name === type)
  const inForm = useRef<HTMLDivElement>(null)
  async function send(values: Record<string, string>, test: boolean): Promise<void> {
    const options = settingsOf(connector).map(
      ([name, spec]) => [name, parseOption(values[`option.${name}`] ?? '', spec)] as const,
    )
    await call('connector save', {
      project,
      name: values['name'],
      connector: type,
      options: Object.fromEntries(options),
      test,
    })
  }
  async function tryOptions(): Promise<void> {
    const fields = new FormData(inForm.current?.closest('form') ?? undefined)
    await send({ ...(Object.fromEntries(fields) as Record<string, string>), name: 'unsaved' }, true)
  }
  async function save(values: Record<string, string>): Promise<void> {
    const { name } = values
    const saved = await call<ConnectionView[]>('connector list', { project })
    if (name !== connection.name && saved.some((other) => other.name === name))
      throw new Error(
        `There is already a connection "${name}". Choose another name, or edit that connection.`,
      )
    await send(values, false)
    onSaved?.(values['name'] ?? '')
    onClose()
  }
  const choices = connectors
    .filter((each) => settingsOf(each).length > 0)
    .map(({ name, title }) => ({ value: name, label: title }))
  return (
    <Dialog title="Connection" onClose={onClose}>
      <Form submit="Save connection" success="Saved" onSubmit={save}>
        <Field label="Name" name="name" defaultValue={connection.name} required />
        <Field label="Connector" options={choices} value={type} onChange={setType} />
        {settingsOf(connector).map(([name, spec]) => (
          <OptionField key={`${type} ${name}`} name={name} spec={spec} saved={connection.options[name]} />
        ))}
        {testable.has(type) && (
          <div ref={inForm}>
            <Button success="The connection works" onClick={tryOptions}>
              Test connection
            </Button>
          </div>
        )}
        <Facts
          items={{ Reads: connector?.guarantees.read ?? 'no', Writes: connector?.guarantees.write ?? 'no' }}
        />
      </Form>
    </Dialog>
  )
}

function OptionField({ name, spec, saved }: { name: string; spec: OptionSpec; saved: unknown }): ReactNode {
  const text = [saved].flat().join(', ')
  const isHidden = text.includes('***')
  const choices = spec.type === 'boolean' ? ['true', 'false'] : spec.choices
  const format = { list: ', separated by commas', map: ', as JSON' }[spec.type as string] ?? ''
  return (
    <Field
      label={name}
      name={`option.${name}`}
      hint={`${spec.summary}${format}${isHidden ? '; enter it again' : ''}`}
      required={(spec.isRequired === true && name !== 'format') || isHidden}
      defaultValue={isHidden ? '' : text}
      {...(spec.isSecret === true && { type: 'password', autoComplete: 'new-password' })}
      {...(choices && { options: ['', ...choices] })}
    />
  )
}

function parseOption(text: string, { type }: OptionSpec): unknown {
  if (text === '') return undefined
  if (type === 'list') return text.split(',').map((item) => item.trim())
  return ['map', 'count', 'boolean'].includes(type) ? parseJson(text) : text
}
