// Opens a socket to another node while the current one stays in use, and keeps trying until one accepts.
import { ServiceSocket } from './service-socket.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { Platform } from './platform.ts'

const retryMs = { first: 25, longest: 5_000 }

/** Returns a function that gives up, unless a socket has opened. */
export function openNextSocket(
  platform: Platform,
  candidates: () => readonly URL[],
  opened: (socket: ServiceSocket, url: URL) => void,
): () => void {
  const offset = Math.floor(platform.random() * candidates().length)
  let socket: ServiceSocket
  let timer: Alarm | undefined
  function attempt(failures: number): void {
    const urls = candidates()
    const url = urls[(offset + failures) % urls.length] as URL
    const lost = (): void => {
      const delayMs = Math.min(retryMs.longest, retryMs.first * 2 ** failures) * (0.5 + platform.random() / 2)
      timer = platform.alarm(platform.now() + delayMs, () => attempt(failures + 1))
    }
    // Behind a load balancer this may reach the same node again, which then refuses it.
    socket = new ServiceSocket(
      platform,
      url.href,
      { connected: () => opened(socket, url), lost },
      { isMoving: true },
    )
  }
  attempt(0)
  return () => {
    timer?.cancel()
    if (socket.phase === 'connecting') socket.close()
  }
}
