// A loopback proxy that stands for a user's network. Bytes keep their order.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

/** Connections go to the given services in turn, as through a load balancer. */
export async function badLink(...urls: string[]) {
  const pairs = new Set<any>()
  async function carry(pair, from, to) {
    const isDown = from === pair.far
    for await (const bytes of from) {
      if (link.delayMs > 0) await sleep(link.delayMs)
      for (let at = 0; at < bytes.length; at += 4_096) {
        const part = bytes.subarray(at, at + 4_096)
        while ((link.isStalled || pair.isHeld || (isDown && link.isDeaf)) && !to.destroyed) await sleep(10)
        if (link.bytesPerMs > 0) await sleep(part.length / link.bytesPerMs)
        if (isDown) link.bytesDown += part.length
        to.write(part)
      }
    }
  }
  const server = createServer({ noDelay: true }, (near) => {
    const port = Number(new URL(urls[link.connections++ % urls.length]).port)
    const pair = { near, far: connect({ port, host: '127.0.0.1', noDelay: true }) }
    pairs.add(pair)
    for (const [from, to] of [
      [near, pair.far],
      [pair.far, near],
    ])
      void carry(
        pair,
        from.on('error', () => {}),
        to,
      )
        .catch(() => {})
        .then(() => to.end())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const link = {
    url: `http://127.0.0.1:${server.address().port}`,
    delayMs: 0,
    /** 0 for no limit. */
    bytesPerMs: 0,
    isStalled: false,
    /** Only what the server sends is stalled. */
    isDeaf: false,
    bytesDown: 0,
    connections: 0,
    cut() {
      for (const { near, far } of pairs) for (const socket of [near, far]) socket.destroy()
      pairs.clear()
    },
    /** Stalls the open connections, but no new ones. `drop` tells only the client, so its bytes arrive after `release`. */
    hold() {
      const held = [...pairs]
      for (const pair of held) pair.isHeld = true
      return {
        drop: () => held.forEach(({ near }) => near.destroy()),
        release: () => held.forEach((pair) => (pair.isHeld = false)),
      }
    },
    [Symbol.dispose]() {
      link.cut()
      server.close()
    },
  }
  return link
}
