// A project's files, with upload, download and deletion, and the links that download a result.
import { useState } from 'react'
import {
  Button,
  Field,
  Form,
  formatBytes,
  formatTime,
  Link,
  Loaded,
  Notice,
  Row,
  Table,
} from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import type { ReactNode } from 'react'
import type { Query } from 'troupe/inspector'
import type { ProjectFile } from '../storage/project-files.ts'

/** Small enough to arrive within the server's time limit for a request, also on a slow connection. */
const partBytes = 4 * 2 ** 20

type FileList = { files: ProjectFile[]; warning?: string }

export function urlOf(route: string, query: Record<string, string | number>): string {
  const pairs = Object.entries(query).map(([name, value]) => [name, String(value)])
  return `/files/pipelines/${route}?${new URLSearchParams(pairs).toString()}`
}

export const useFiles = (project: string): Query<FileList> =>
  useCommand<FileList>('pipeline file list', { project }, { refreshMs: 5_000 })

/** `progress` is an element that is visible during an upload. With `corrects`, a file is replaced without a question. */
export function useUpload(
  project: string,
  { corrects = false } = {},
): {
  upload: (file: File, path?: string) => Promise<void>
  progress: ReactNode
} {
  const [sent, setSent] = useState<{ file: File; bytes: number }>()
  async function upload(file: File, path = file.name): Promise<void> {
    const { files = [] } = corrects ? {} : await call<FileList>('pipeline file list', { project })
    if (
      files.some((other) => other.path === path) &&
      !confirm(`Replace ${path} for every pipeline that reads it?`)
    )
      throw new Error(`There is already a file "${path}". Rename your file, or choose the existing one.`)
    const id = crypto.getRandomValues(new Uint32Array(4)).join('-')
    try {
      for (let offset = 0; offset === 0 || offset < file.size; offset += partBytes) {
        setSent({ file, bytes: offset })
        const response = await fetch(urlOf(project, { path, upload: id, offset, size: file.size }), {
          method: 'PUT',
          headers: { 'content-type': 'application/octet-stream' },
          body: file.slice(offset, offset + partBytes),
        })
        const { error } = (await response.json().catch(() => ({}))) as { error?: object }
        if (!response.ok)
          throw Object.assign(new Error(`The upload failed with status ${response.status}`), error)
      }
    } finally {
      setSent(undefined)
    }
  }
  const progress = sent && (
    <Row>
      <progress aria-label="Upload progress" value={sent.bytes} max={sent.file.size} />
      {sent.file.name}: {formatBytes(sent.bytes)} of {formatBytes(sent.file.size)}
    </Row>
  )
  return { upload, progress }
}

export function UploadForm({
  project,
  onUploaded,
}: {
  project: string
  onUploaded: (path: string) => void
}): ReactNode {
  const [chosen, choose] = useState<File[]>([])
  const { upload, progress } = useUpload(project)
  async function send(): Promise<void> {
    for (const file of chosen) await upload(file)
    if (chosen[0]) onUploaded(chosen[0].name)
  }
  return (
    <Form reset submit="Upload" success="Uploaded" onSubmit={send}>
      <Field
        label="File"
        type="file"
        multiple
        required
        hint="One or more of CSV, JSON, Parquet, XLSX or SQLite."
        onInput={({ target }) => choose([...((target as HTMLInputElement).files ?? [])])}
      />
      {progress}
    </Form>
  )
}

/** The uploads that a file has replaced, while no run has accepted it. */
export function ReplacedVersions({ project, file }: { project: string; file: ProjectFile }): ReactNode {
  const { upload } = useUpload(project, { corrects: true })
  async function restore(path: string): Promise<void> {
    const response = await fetch(urlOf(project, { path }))
    if (!response.ok) throw new Error('That version is no longer kept.')
    await upload(new File([await response.blob()], file.path))
  }
  return file.previous?.map(({ path, replaced }) => (
    <Row key={path}>
      <a download href={urlOf(project, { path })}>
        Until {new Date(replaced).toLocaleString(undefined, { dateStyle: 'short', timeStyle: 'medium' })}
      </a>
      <Button success="Restored. Run the pipeline to use it" onClick={() => restore(path)}>
        Restore this version
      </Button>
    </Row>
  ))
}

export function FileTable({ project }: { project: string }): ReactNode {
  const query = useFiles(project)
  const actionsOf = ({ path }: ProjectFile): ReactNode => (
    <Row>
      <a href={urlOf(project, { path })}>Download</a>
      <Button
        danger
        confirm={`Delete ${path}? Pipelines that read it will fail.`}
        onClick={() => call('pipeline file delete', { project, path })}
      >
        Delete
      </Button>
    </Row>
  )
  return (
    <Loaded query={query}>
      {({ files, warning }) => (
        <>
          {warning && <Notice tone="warn">{warning}</Notice>}
          <Table
            label="Uploads and results"
            rows={files}
            rowKey={({ path }) => path}
            empty="No files yet"
            columns={[
              {
                title: 'Name',
                cell: ({ path }) => (
                  <Link page="connectors" params={{ project, source: JSON.stringify({ path }) }}>
                    {path}
                  </Link>
                ),
              },
              { title: 'Size', numeric: true, cell: ({ bytes }) => formatBytes(bytes) },
              { title: 'Changed', cell: ({ modified }) => formatTime(modified) },
              {
                title: 'Replaced versions',
                cell: (file) => <ReplacedVersions project={project} file={file} />,
              },
              { title: 'Actions', cell: actionsOf },
            ]}
          />
        </>
      )}
    </Loaded>
  )
}

export function Downloads({
  project,
  label,
  ...query
}: {
  project: string
  label: string
  name: string
  task: string
  /** Default: the newest result at the time of the download. */
  run?: number
  rows: string
}): ReactNode {
  const decimal = (0.5).toLocaleString().includes(',') ? ',' : '.'
  return (
    <Row>
      {['xlsx', 'csv'].map((format) => (
        <a key={format} download href={urlOf(`${project}/result`, { ...query, format, decimal })}>
          Download {label} as {format.toUpperCase()}
        </a>
      ))}
    </Row>
  )
}
