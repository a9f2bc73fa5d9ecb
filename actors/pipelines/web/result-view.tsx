// The top of a pipeline's page: the result of its last successful run, and the files that it reads.
import { useEffect, useState } from 'react'
import { Button, Card, Field, Form, formatNumber, formatTime, Notice, Table } from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import { fitsPattern } from '../definition/file-names.ts'
import { asOfMsOf } from '../orchestration/freshness.ts'
import { Downloads, ReplacedVersions, urlOf, useFiles, useUpload } from './files.tsx'
import { RowsTable } from './rows-table.tsx'
import type { ReactNode } from 'react'
import type { Preview } from '../execution/inspect.ts'
import type { RunView } from '../orchestration/pipeline-client.ts'
import type { PipelineDetails } from '../service/pipeline-commands.ts'

interface Props {
  readonly project: string
  readonly details: PipelineDetails
}

const scrolling = { role: 'region', tabIndex: 0, style: { maxHeight: 420, overflow: 'auto' } }
const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

function useLastSuccess({ project, details: { name, lastSuccess: run } }: Props): RunView | undefined {
  return useCommand<RunView>('pipeline status', run === undefined ? null : { project, name, run }).data
}

export function Results(props: Props): ReactNode {
  const run = useLastSuccess(props)
  const { status, version, alert } = props.details
  if (run === undefined) return null
  const sinks = run.tasks.filter(({ kind }) => kind === 'write')
  return (
    <>
      {status === 'failed' && (
        <Notice tone="bad">
          The latest run has failed: {alert}. This is the result of run {run.number}.
        </Notice>
      )}
      {run.version !== version && (
        <Notice tone="info">
          This is the result of version {run.version}. Run the pipeline to apply version {version}.
        </Notice>
      )}
      {sinks.map(({ name }, index) => (
        <Result
          key={`${run.number} ${name}`}
          run={run}
          task={name}
          title={sinks.length > 1 ? `Result of ${name}` : 'Result'}
          isShown={index === 0}
        />
      ))}
    </>
  )
}

/** The first rows of a download. */
export function useRows(
  project: string,
  address: Record<string, string | number>,
  isWanted = true,
): Preview | { error: { message: string } } | undefined {
  const url = urlOf(`${project}/result`, { ...address, format: 'json' })
  const [result, setResult] = useState<Preview | { error: { message: string } }>()
  useEffect(() => {
    const abort = new AbortController()
    if (isWanted)
      fetch(url, { signal: abort.signal })
        .then(async (response) => setResult((await response.json()) as Preview))
        .catch((error: unknown) => abort.signal.aborted || setResult({ error: error as Error }))
    return () => abort.abort()
  }, [url, isWanted])
  return result
}

function Result({
  run,
  task,
  title,
  isShown,
}: {
  run: RunView
  task: string
  title: string
  isShown: boolean
}): ReactNode {
  const address = { name: run.pipeline, run: run.number, task, rows: 'target' }
  const [isWanted, setWanted] = useState(isShown)
  const result = useRows(run.project, address, isWanted)
  return (
    <Card title={title} actions={<span className="muted">as of {formatTime(asOfMsOf(run))}</span>}>
      <Downloads project={run.project} {...address} label="the whole target" />
      {!isWanted && <Button onClick={() => setWanted(true)}>Show the rows</Button>}
      {result && 'error' in result && <p className="muted">{result.error.message}</p>}
      {result && 'rows' in result && (
        <div {...scrolling} aria-label={`Rows of ${task}`}>
          {result.hasMore && (
            <p className="muted">The first {formatNumber(result.rows.length)} rows. A download has all.</p>
          )}
          <RowsTable label={title} preview={result} />
        </div>
      )}
    </Card>
  )
}

export function InputFiles({ onChanged, ...props }: Props & { onChanged: () => Promise<void> }): ReactNode {
  const { project, details } = props
  const read = new Set(useLastSuccess(props)?.tasks.flatMap(({ files = [] }) => files))
  const { files = [], warning } = useFiles(project).data ?? {}
  const [chosen, choose] = useState<File[]>([])
  const { upload, progress } = useUpload(project, { corrects: true })
  const paths = Object.values(details.pipeline.tasks).flatMap(({ read: source }) =>
    source?.connection ? [] : (source?.['path'] ?? []),
  )
  const patterns = [...new Set(paths.map(String))].filter((path) => !path.includes('${'))
  if (patterns.length === 0) return null
  const expected = patterns.map((path) => nameOf(path).replace('[0-9]', '')).join(', ')

  function placeOf({ name }: File): string {
    const pattern = patterns.find((path) => fitsPattern(name, nameOf(path)))
    if (pattern === undefined)
      throw new Error(`This pipeline would not read ${name}. Name it like ${expected}.`)
    return pattern.slice(0, -nameOf(pattern).length) + name
  }
  async function add(): Promise<void> {
    for (const [file, path] of chosen.map((each) => [each, placeOf(each)] as const)) await upload(file, path)
    await onChanged()
  }
  return (
    <Card title="Files">
      {warning && <Notice tone="warn">{warning}</Notice>}
      <Form reset submit="Upload and run" onSubmit={add}>
        <Field
          label="Add a file"
          type="file"
          multiple
          required
          hint={`Named like ${expected}. To correct a file, upload it under the same name.`}
          onInput={({ target }) => choose([...((target as HTMLInputElement).files ?? [])])}
        />
        {progress}
      </Form>
      <div {...scrolling} aria-label="List of files" style={{ ...scrolling.style, maxHeight: 240 }}>
        <Table
          label="Input files"
          rows={files.filter(({ path }) => patterns.some((pattern) => fitsPattern(path, pattern)))}
          rowKey={({ path }) => path}
          empty="No files yet"
          columns={[
            { title: 'Name', cell: ({ path }) => <a href={urlOf(project, { path })}>{path}</a> },
            { title: 'Changed', cell: ({ modified }) => formatTime(modified) },
            {
              title: 'Last successful run',
              cell: ({ path, previous }) =>
                read.size > 0 && (read.has(nameOf(path)) && !previous ? 'read' : 'not read'),
            },
            {
              title: 'Replaced versions',
              cell: (file) => <ReplacedVersions project={project} file={file} />,
            },
            {
              title: 'Actions',
              cell: ({ path }) => (
                <Button
                  confirm={`Delete ${path}? Its rows leave every report that is computed from it.`}
                  onClick={() => call('pipeline file delete', { project, path })}
                >
                  Remove
                </Button>
              ),
            },
          ]}
        />
      </div>
    </Card>
  )
}
