// An unauthenticated client that connects to a test node and sends garbage, a partial handshake, or nothing.
import { connect } from 'node:net'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { preventExitDeadlock } from '../../../node/platform/system/garbage-collector.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

const [host = '', port = '', seed = ''] = process.argv.slice(2)
const socketsAtOnce = 40
const random = seededRandom(seed)

for (let count = 0; count < socketsAtOnce; count++) intrude()
preventExitDeadlock()
// Exit with the parent process.
process.stdin.on('close', () => process.exit(0)).resume()

/** Reconnects whenever the connection is closed or refused. */
function intrude(): void {
  const socket = connect(Number(port), host, () => {
    const bytes = garbage(random)
    if (bytes !== undefined) socket.write(bytes)
  })
  socket.on('error', () => {})
  socket.on('close', () => setImmediate(intrude))
  socket.resume()
}

function garbage(source: Random): Uint8Array | undefined {
  const bytes = Uint8Array.from({ length: 1 + source.integer(4_096) }, () => source.integer(256))
  // A TLS record header announcing a ClientHello of up to 64 KiB, most of which is never sent.
  const greeting = Uint8Array.of(22, 3, 1, source.integer(256), source.integer(256), 1, ...bytes)
  return [undefined, bytes, greeting][source.integer(3)]
}
