// Reads one file at a URL, in any format of files.
import { writeFile } from 'node:fs/promises'
import { readListed } from '../files.ts'
import { ApiClient, requireSuccess } from './client.ts'
import { firstUrl } from './driver.ts'
import type { FormatName } from '../../formats/formats.ts'
import type { Driver } from '../connector.ts'
import type { ClientOptions } from './client.ts'

interface HttpFileOptions extends ClientOptions {
  readonly format: FormatName
  readonly path?: string | undefined
}

export const httpFile: Driver<HttpFileOptions> = {
  async read(options, context) {
    const { workspace } = context
    const client = new ApiClient({ ...options, isFile: true }, workspace.signal)
    const { bytes = Buffer.alloc(0) } = requireSuccess(await client.send(firstUrl(options)))
    const file = workspace.file('download')
    await writeFile(file, bytes)
    // A URL need not have an extension, and `fetch` has already undone a Content-Encoding.
    const isGzip = bytes[0] === 0x1f && bytes[1] === 0x8b
    const name = `download.${options.format}${isGzip ? '.gz' : ''}`
    return readListed(
      [{ name, version: '' }],
      () => Promise.resolve(file),
      { ...options, path: name },
      context,
    )
  },
}
