// Hocuspocus with its own client. It delivers at once, and stores a document some seconds later.
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { importPeer } from '../e2e/peer-packages.ts'
import { host, typist } from './system.ts'
import type { AddressInfo, Server as NetServer } from 'node:net'
import type * as Yjs from 'yjs'
import type { System } from './system.ts'

const Y = (await importPeer('@hocuspocus/server', 'yjs')) as typeof Yjs

export const system: System = {
  async serve(data) {
    const { Server } = (await importPeer('@hocuspocus/server')) as {
      Server: new (options: object) => { httpServer: NetServer }
    }
    const onStoreDocument = ({
      documentName,
      document,
    }: {
      documentName: string
      document: Yjs.Doc
    }): Promise<void> => writeFile(join(data, documentName), Y.encodeStateAsUpdate(document), { flush: true })
    const { httpServer } = new Server({ quiet: true, onStoreDocument })
    await once(httpServer.listen(0, host), 'listening')
    return (httpServer.address() as AddressInfo).port
  },

  async join({ address, room, got }) {
    const { HocuspocusProvider } = (await importPeer('@hocuspocus/server', '@hocuspocus/provider')) as {
      HocuspocusProvider: new (options: object) => object
    }
    const document = new Y.Doc()
    await new Promise(
      (resolve) =>
        void new HocuspocusProvider({ url: `ws://${address}`, name: room, document, onSynced: resolve }),
    )
    return typist(document, got)
  },
}
