// `service.json` in a data folder tells the CLI how to reach the service that uses the folder.
import { once } from 'node:events'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { replaceDurably } from '../../runtime/contracts/disk-writes.ts'
import { codeOf } from '../platform/disk-errors.ts'
import { SystemDurableDisk } from '../platform/system/system-durable-disk.ts'

export interface ServiceFile {
  readonly url: string
  readonly pid: number
  readonly token: string
}

/** Only the owner can read it, because it holds the administrator token. */
export async function writeServiceFile(data: string, content: ServiceFile): Promise<void> {
  await mkdir(data, { recursive: true })
  const text = `${JSON.stringify({ version: 1, ...content })}\n`
  await replaceDurably(new SystemDurableDisk(), data, 'service.json', Buffer.from(text))
}

export async function removeServiceFile(data: string): Promise<void> {
  await rm(join(data, 'service.json'), { force: true })
}

/** Undefined if there is no readable file, or if its process has ended. */
export async function runningService(data: string): Promise<ServiceFile | undefined> {
  try {
    const content = JSON.parse(await readFile(join(data, 'service.json'), 'utf8')) as ServiceFile
    // Signal 0 only tests whether the process exists.
    process.kill(content.pid, 0)
    return content.pid === process.pid || (await isClosed(new URL(content.url))) ? undefined : content
  } catch {
    return undefined
  }
}

/** After a crash another program may get the process ID, but it does not listen on the service's port. */
async function isClosed({ hostname, port, protocol }: URL): Promise<boolean> {
  const socket = connect(
    Number(port) || (protocol === 'https:' ? 443 : 80),
    hostname.replaceAll(/[[\]]/g, ''),
  )
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(3_000) })
    return false
  } catch (error) {
    return codeOf(error) === 'ECONNREFUSED'
  } finally {
    socket.destroy()
  }
}
