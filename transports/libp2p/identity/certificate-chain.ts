// Finds the CA that signed a certificate and checks validity periods.
import { certificateFromPem, readCertificate } from './certificate-reader.ts'
import { certificateExpired } from './handshake-fault.ts'
import { isSignedBy } from './keys.ts'
import type { Certificate } from './certificate-reader.ts'

/** The root that has signed a leaf, in PEM; undefined if none has. @param roots in PEM */
export function signerOf(leaf: Certificate, roots: readonly string[]): string | undefined {
  return roots.find((pem) => {
    const root = readCertificate(certificateFromPem(pem))
    return root.isAuthority && isSignedBy('ml-dsa-65', root.publicKey, leaf.signed, leaf.signature)
  })
}

/** @param nowMs since 1970. @throws {Fault} `certificate-expired` */
export function verifyValidityPeriod({ startsMs, endsMs }: Certificate, nowMs: number): void {
  if (nowMs >= startsMs && nowMs < endsMs) return
  const validity = `${new Date(startsMs).toISOString()} to ${new Date(endsMs).toISOString()}`
  throw certificateExpired(`it is valid from ${validity}, but the time is ${new Date(nowMs).toISOString()}`)
}
