// Constructors for rejections.
import type { Refusal, RefusalCode } from './answer.ts'
import type { Home, HomeSite } from './home.ts'

export function refused(code: RefusalCode, why: string, home?: Home): Refusal {
  return { type: 'refused', code, why, ...(home === undefined ? {} : { home: siteOf(home) }) }
}

export function memberUnknown(number: number): Refusal {
  return refused('member-unknown', `no member has the number ${number}`)
}

/** Strips the restart data from a home. */
export function siteOf({ top: rootPath, member, epoch }: Home): HomeSite {
  return { top: rootPath, member, epoch }
}
