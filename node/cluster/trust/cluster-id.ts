// The cluster id: 80 random bits in base32, used as the SPIFFE trust domain.
import { secretBytes } from '../../../transports/libp2p/identity/keys.ts'

const alphabet = 'abcdefghijklmnopqrstuvwxyz234567'
const characters = 16

/** 16 characters of base32, in lower case. */
export function makeClusterId(): string {
  // Each byte gives five bits; 256 is a multiple of 32, so all letters are equally likely.
  return Array.from(secretBytes(characters), (byte) => alphabet.charAt(byte % alphabet.length)).join('')
}

export function isClusterId(text: string): boolean {
  return /^[a-z2-7]{16}$/.test(text)
}
