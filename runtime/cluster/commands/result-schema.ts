// Binary schema of command results.
import { refusalCodes } from './result.ts'
import { batchMax } from './command.ts'
import * as field from '../state/field-schemas.ts'
import { constant, list, optional, record, text, variants, uint, enumOf } from '../../base/bytes/schema.ts'
import type * as answers from './result.ts'
import type { BinarySchema } from '../../base/bytes/schema.ts'

/** Size limit of a rejection's reason. */
const whyBytesMax = 256

const refusal = record<answers.Refusal>({
  type: constant('refused'),
  code: enumOf(...refusalCodes),
  why: text(whyBytesMax),
  home: optional(field.homeSite),
})

const claimResult: BinarySchema<answers.ClaimResult> = variants<answers.ClaimResult>({
  claimed: [1, record<answers.Claimed>({ type: constant('claimed'), epoch: uint() })],
  taken: [2, record<answers.Taken>({ type: constant('taken'), home: field.homeSite })],
  refused: [3, refusal],
})

export const resultSchema: BinarySchema<answers.CommandResult> = variants<answers.CommandResult>({
  refused: [1, refusal],
  done: [2, record<answers.Done>({ type: constant('done'), view: uint() })],
  joined: [3, record<answers.Joined>({ type: constant('joined'), number: uint(), view: uint() })],
  claims: [4, record<answers.Claims>({ type: constant('claims'), results: list(claimResult, batchMax) })],
  counted: [5, record<answers.Counted>({ type: constant('counted'), count: uint() })],
  rehomed: [6, record<answers.Rehomed>({ type: constant('rehomed'), epochs: list(uint(), batchMax) })],
  leased: [7, record<answers.Leased>({ type: constant('leased'), epoch: uint() })],
})
