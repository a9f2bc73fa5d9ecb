// Contract tests for every `Journal` implementation.
import { describe } from 'vitest'
import { answers, appends, written } from './journal-appends.ts'
import { copies } from './journal-copies.ts'
import { givenJournal } from './journal-fixture.ts'
import { owners, recovery } from './journal-owners.ts'
import { journalProperty } from './journal-property.ts'
import { ends, feeds, heads, looks, readers, tips } from './journal-readers.ts'
import type { OpenJournal } from './journal-fixture.ts'

export interface JournalTestOptions {
  /** Number of random runs. Default 100. */
  readonly runs?: number
}

/** @param make returns a new private journal */
export function testJournal(
  name: string,
  make: () => Promise<OpenJournal>,
  options: JournalTestOptions = {},
): void {
  const given = givenJournal(make)
  describe(name, () => {
    describe('appends', () => {
      appends(given)
      answers(given)
    })
    describe('an owner', () => {
      owners(given)
    })
    describe('recovery', () => {
      recovery(given)
    })
    describe('a reader', () => {
      readers(given)
      feeds(given)
    })
    describe('actor metadata', () => {
      heads(given)
    })
    describe('the end', () => {
      ends(given)
    })
    journalProperty(make, options.runs ?? 100)
  })
}

/** The parts of the contract that the thread proxy does not support, such as the tip and replication. */
export function testMainJournal(name: string, make: () => Promise<OpenJournal>): void {
  const given = givenJournal(make)
  describe(`appends to a journal ${name}`, () => {
    written(given)
  })
  describe(`actor heads in a journal ${name}`, () => {
    looks(given)
  })
  describe(`the tip of a journal ${name}`, () => {
    tips(given)
  })
  describe(`replicas in a journal ${name}`, () => {
    copies(given)
  })
}
