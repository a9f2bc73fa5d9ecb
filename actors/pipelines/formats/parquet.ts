// Reads and writes Parquet, which is also the format of intermediate results.
import { copyFile, link as hardLink, symlink } from 'node:fs/promises'
import { resolve } from 'node:path'
import { Fault } from 'troupe'
import { quoteText } from '../data/columns.ts'
import type { Format } from './format.ts'

export const parquet: Format = {
  async read(workspace, file, { limit }) {
    const link = workspace.file('parquet')
    await alias(resolve(file), link)
    try {
      return await workspace.table(
        `FROM read_parquet(${quoteText(link)}) ${limit === undefined ? '' : `LIMIT ${limit}`}`,
      )
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'sql-failed') throw error
      throw new Fault(
        'file-invalid',
        `The file cannot be read as Parquet: ${error.message.replace(link, file)}`,
        {
          hint: 'Check that the file is complete.',
        },
      )
    }
  },
  write: (_, table) => Promise.resolve(table.file),
}

/** A second name keeps DuckDB from expanding wildcards and partition names in the path. */
async function alias(file: string, name: string): Promise<void> {
  // Windows lets only administrators create symbolic links. A hard link cannot cross drives, and exFAT has neither kind.
  await (process.platform === 'win32' ? hardLink : symlink)(file, name).catch(() => copyFile(file, name))
}
