// The interface of a file format.
import { stat } from 'node:fs/promises'
import { Fault } from 'troupe'
import type { Row, Table } from '../data/columns.ts'
import type { TypingOptions } from '../data/typing.ts'
import type { Workspace } from '../data/workspace.ts'

export interface FormatOptions extends TypingOptions {
  readonly encoding?: string
  readonly delimiter?: string
  readonly quote?: string
  readonly escape?: string
  readonly comment?: string
  readonly header?: boolean
  readonly skipRows?: number
  readonly footerRows?: number
  /** The reason of a malformed row has its line in the file, instead of its number among the rows. */
  readonly namesLines?: boolean
  /** Gets the number of notes below the table that were skipped. */
  readonly onNotes?: (rows: number) => void
  /** Called for a file of a series whose last row is read as data despite `footerRows`. */
  readonly onNoFooter?: () => void
  readonly sheet?: string
  readonly records?: string
  readonly escapeFormulas?: boolean
  /** The reader may stop after this many rows. */
  readonly limit?: number | undefined
}

export interface Format {
  read(workspace: Workspace, file: string, options: FormatOptions): Promise<Table>
  /** The line at which the first row with these cells begins, after `skipped` such rows. A column may have its name from `rename`. */
  findLine?(
    workspace: Workspace,
    file: string,
    options: FormatOptions,
    cells: Row,
    skipped?: number,
  ): Promise<number | undefined>
  /** Returns a file with the rows in this format. The caller must not change it. */
  write(workspace: Workspace, table: Table, options: FormatOptions): Promise<string>
}

/** Bytes in a JSON document, HTTP page or XLSX file, which are parsed in memory. */
export const documentBytesMax: number = 64 * 1024 * 1024

export async function checkDocumentSize(file: string): Promise<void> {
  const { size } = await stat(file)
  if (size <= documentBytesMax) return
  throw new Fault(
    'file-too-large',
    `The file has ${size} bytes, and this format is limited to ${documentBytesMax}`,
    {
      hint: 'Use CSV, JSON Lines or Parquet, which have no size limit.',
    },
  )
}
