// What the user decides about each source before a model sees it: a series, a reader's questions, and hidden columns.
import { Field, Notice, Row, Stack } from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import { useState } from 'react'
import { answersOf } from '../data/question.ts'
import { fitsPattern, generatedFileColumn, hasDateInName, seriesPattern } from '../definition/file-names.ts'
import { Question } from './question.tsx'
import type { ReactNode } from 'react'
import type { Endpoint } from '../definition/pipeline.ts'
import type { SourceTable } from '../execution/inspect.ts'

type Choices = Readonly<Record<string, Endpoint>>

interface TablesProps {
  readonly project: string
  /** Names the source among the choices. A sheet is `FILE/SHEET`. */
  readonly id: string
  readonly source: Endpoint
  /** A new series gets a column for the names of its files. */
  readonly isNew?: boolean
  readonly choices: Choices
  readonly choose: (id: string, options: Endpoint) => void
}

const isFile = (name: string): boolean => /\.(csv|tsv|jsonl?|parquet|xlsx)(\.gz)?$/i.test(name)

/** @param existing the sources of the pipeline that is being revised, by task */
export function useSourceChoices(
  project: string,
  names: readonly string[],
  existing: Choices = {},
): { fields: ReactNode; sources: () => Promise<Endpoint[]> } {
  const [series, setSeries] = useState<Record<string, boolean>>({})
  const [patterns, setPatterns] = useState<Record<string, string>>({})
  const patternOf = (name: string): string => patterns[name] ?? seriesPattern(name)
  const [choices, setChoices] = useState<Choices>({})
  const choose: TablesProps['choose'] = (id, options) =>
    setChoices((all) => ({ ...all, [id]: { ...all[id], ...options } }))
  const isSeries = (name: string): boolean => isFile(name) && (series[name] ?? hasDateInName(name))

  function sourceOf(name: string): Endpoint {
    if (!name.includes('.')) return { connection: name }
    const files = isSeries(name) ? { path: patternOf(name), series: true } : { path: name }
    return /\.xlsx$/i.test(name) ? { ...files, sheet: '*' } : files
  }

  async function sources(): Promise<Endpoint[]> {
    const all = Object.entries(existing).flatMap(([task, read]) =>
      choices[task] ? [{ ...read, ...choices[task] }] : [],
    )
    for (const name of names) {
      const source = sourceOf(name)
      if (source['sheet'] !== '*') all.push({ ...source, ...choices[name] })
      else
        for (const sheet of await call<SourceTable[]>('connector schema', { project, source }))
          if (!sheet.fault || answersOf(sheet.fault).length > 0)
            all.push({ ...sheet.read, ...choices[`${name}/${sheet.name}`] })
    }
    return all
  }

  const common = { project, choices, choose }
  const fields = (
    <>
      {Object.entries(existing).map(([task, read]) => (
        <Tables key={task} id={task} source={read} {...common} />
      ))}
      {names.map((name) => (
        <Stack key={name}>
          {isFile(name) && (
            <Field
              type="checkbox"
              label={`This file and later ones like it: ${patternOf(name).replace('[0-9]', '')}`}
              checked={isSeries(name)}
              onChange={(value) => setSeries({ ...series, [name]: value === 'true' })}
            />
          )}
          {isSeries(name) && (
            <Field
              label="Pattern of the file names (* is any text, and [0-9] is a digit)"
              required
              value={patternOf(name)}
              onChange={(value) => setPatterns({ ...patterns, [name]: value })}
            />
          )}
          {isSeries(name) && !fitsPattern(name, patternOf(name)) && (
            <Notice tone="warn">The pattern does not match {name}</Notice>
          )}
          <Tables isNew id={name} source={sourceOf(name)} {...common} />
        </Stack>
      ))}
    </>
  )
  return { fields, sources }
}

function Tables(props: TablesProps): ReactNode {
  const { project, id, source, choices, choose, isNew = false } = props
  const { hide = [], ...read } = { ...source, ...choices[id] } as Endpoint & { hide?: string[] }
  const { data: tables, error } = useCommand<SourceTable[]>('connector schema', { project, source: read })
  if (error !== undefined)
    return (
      <Stack>
        <Notice tone="warn">{error.message}</Notice>
        <Question project={project} source={read} fault={error} onAnswer={(options) => choose(id, options)} />
      </Stack>
    )
  if (tables === undefined) return <p className="muted">Reading the columns of {id}…</p>
  if (source['sheet'] === '*')
    return tables.map((sheet) => (
      <Tables key={sheet.name} {...props} id={`${id}/${sheet.name}`} source={sheet.read} />
    ))
  const own = tables.filter(
    (table) => source['table'] === undefined || table.read['table'] === source['table'],
  )
  const columns = new Set(own.flatMap((table) => table.columns.map(({ name }) => name)))
  if (isNew && source['series'] === true) columns.add(generatedFileColumn)
  function toggle(column: string, isHidden: boolean): void {
    const next = isHidden ? [...hide, column] : hide.filter((other) => other !== column)
    choose(id, { hide: next.length > 0 ? next : undefined })
  }
  return (
    <div role="group" style={{ maxHeight: 240, overflowY: 'auto' }}>
      <span className="muted">Hide values of {id} from the model</span>
      <Row>
        {Array.from(columns, (column) => (
          <Field
            key={column}
            type="checkbox"
            label={column}
            checked={hide.includes(column)}
            onChange={(value) => toggle(column, value === 'true')}
          />
        ))}
      </Row>
    </div>
  )
}
