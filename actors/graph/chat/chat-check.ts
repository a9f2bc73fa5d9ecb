// Validates the input of chats.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { list } from '../../shared/schemas.ts'
import { Validator } from '../validation.ts'
import type { Schema } from '../../shared/schemas.ts'

/** The most members of a chat. */
const chatMembersMax = 64
export const memberList: Schema<unknown[]> = list(v.unknown(), chatMembersMax)

export const check: Validator = new Validator(
  (problem) =>
    new Fault('chat-invalid', `Cannot use the chat: ${problem}`, {
      hint: 'See "graph chats" and "graph devices".',
    }),
)
