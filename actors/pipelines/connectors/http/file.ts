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
    const url = firstUrl(options)
    const { bytes = Buffer.alloc(0) } = requireSuccess(await workspace.responseOf(url.host, client.send(url)))
    const file = workspace.file('download')
    await writeFile(file, bytes)
    const name = `download.${options.format}`
    return readListed(
      [{ name, version: '' }],
      () => Promise.resolve(file),
      { ...options, path: name },
      context,
    )
  },
}
