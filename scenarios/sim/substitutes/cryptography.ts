// Digests, HMACs and key derivation that do not wait for the thread pool, whose timing differs from run to run.
import { createHash, createHmac, hkdfSync, KeyObject, pbkdf2Sync, scryptSync } from 'node:crypto'
import { bufferOf, withCallback } from './randomness.ts'
import type { webcrypto } from 'node:crypto'
import type { Ruling, SubstituteTable } from '../determinism-guard.ts'
import type { Bytes } from './randomness.ts'

type Key = webcrypto.CryptoKey

/** Saved before the guard replaces it. It works on the calling thread. */
const importRealKey = crypto.subtle.importKey.bind(crypto.subtle) as (...args: unknown[]) => Promise<Key>
/** Node.js prints a warning when any other key is converted to a `KeyObject`. */
const extractableCopies = new WeakMap<Key, Key>()

export const cryptographySubstitutes: SubstituteTable = {
  'crypto.subtle.digest': (algorithm: unknown, data: Bytes) =>
    Promise.try(() => new Uint8Array(createHash(nameOf(algorithm)).update(bufferOf(data)).digest()).buffer),
  'node:crypto.hkdf': withCallback(hkdfSync),
  'node:crypto.pbkdf2': withCallback(pbkdf2Sync),
  'node:crypto.scrypt': withCallback(scryptSync),
}

/** SDKs check the signatures of webhooks with these calls. Undefined for any other call. */
export function ruleOnHmac(name: string, args: readonly unknown[]): Ruling | undefined {
  if (name === 'crypto.subtle.importKey')
    return nameOf(args[2]) === 'HMAC' ? { kind: 'substitute', run: importKey } : undefined
  const run = { 'crypto.subtle.sign': sign, 'crypto.subtle.verify': verify }[name]
  return run !== undefined && nameOf(args[0]) === 'HMAC' ? { kind: 'substitute', run } : undefined
}

async function importKey(...args: unknown[]): Promise<Key> {
  const key = await importRealKey(...args)
  extractableCopies.set(key, await importRealKey(...args.with(3, true)).catch(() => key))
  return key
}

function sign(_: unknown, key: Key, data: Bytes): Promise<ArrayBuffer> {
  return Promise.try(() => new Uint8Array(hmac(key, 'sign', data)).buffer)
}

function verify(_: unknown, key: Key, signature: Bytes, data: Bytes): Promise<boolean> {
  return Promise.try(() => hmac(key, 'verify', data).equals(bufferOf(signature)))
}

function hmac(key: Key, usage: 'sign' | 'verify', data: Bytes): Buffer {
  if (key.algorithm.name !== 'HMAC' || !key.usages.includes(usage))
    throw new DOMException(`Unable to use this key to ${usage}`, 'InvalidAccessError')
  const { hash } = key.algorithm as webcrypto.HmacKeyAlgorithm
  return createHmac(hash.name, KeyObject.from(extractableCopies.get(key) ?? key))
    .update(bufferOf(data))
    .digest()
}

function nameOf(algorithm: unknown): string {
  return String((algorithm as { name?: unknown } | undefined)?.name ?? algorithm).toUpperCase()
}
