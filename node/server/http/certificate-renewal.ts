// Loads renewed TLS files into a running server. Open connections keep their certificate.
import { readFile } from 'node:fs/promises'
import type { Server } from 'node:http'
import type { Server as TlsServer } from 'node:tls'

/** Polling also notices a replaced symbolic link, which is how Kubernetes and certbot renew. */
export const certificatePollMs = 5_000

export interface RenewalLog {
  info(message: string): void
  warn(message: string): void
}

/** @returns a function that loads the files if they have changed since its last call */
export function certificateLoader(
  server: Server,
  certFile: string,
  keyFile: string,
  log: RenewalLog,
): () => Promise<void> {
  let loaded: string | undefined
  let reported: string | undefined
  return async () => {
    try {
      const [cert, key] = await Promise.all([readFile(certFile, 'utf8'), readFile(keyFile, 'utf8')])
      if (cert + key === loaded) return
      // An empty file, or a key of another algorithm, would be accepted and fail every handshake.
      const { createPrivateKey, X509Certificate } = process.getBuiltinModule('node:crypto')
      if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
        throw new Error('the key does not belong to the certificate')
      ;(server as unknown as TlsServer).setSecureContext({ cert, key })
      if (loaded !== undefined) log.info(`Loaded the renewed certificate "${certFile}"`)
      loaded = cert + key
      reported = undefined
    } catch (error) {
      if (reported !== String(error))
        log.warn(
          `Keeping the previous certificate, because "${certFile}" and "${keyFile}" cannot be used: ${String(error)}`,
        )
      reported = String(error)
    }
  }
}
