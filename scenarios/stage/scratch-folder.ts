// A temporary folder for the data of a scenario's nodes.
import { toHex } from '../../runtime/bytes/text-encodings.ts'
import { secretBytes } from '../../transports/libp2p/identity/keys.ts'
import { SystemDurableDisk } from '../../node/platform/system/system-durable-disk.ts'
import { tmpdir } from 'node:os'

export class ScratchFolder implements AsyncDisposable {
  readonly path: string = `${tmpdir()}/troupe-scenario-${toHex(secretBytes(8))}`

  static async open(): Promise<ScratchFolder> {
    const folder = new ScratchFolder()
    await new SystemDurableDisk().makeFolder(folder.path)
    return folder
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await new SystemDurableDisk().remove(this.path)
  }
}
