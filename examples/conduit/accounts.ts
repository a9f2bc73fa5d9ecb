// Registration, logins and tokens. RealWorld prescribes their shape; other apps can use Troupe's identity app instead.
import { createHmac, randomUUID, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'
import { defineCommand, Fault, param } from 'troupe'
import { z } from 'zod'
import { claim, notFound, user } from './entities.ts'
import type { AppContext, Caller } from 'troupe'
import type { Account } from './entities.ts'

type Node = AppContext['node']

export interface Login {
  readonly user: Omit<Account, 'passwordHash' | 'tokenSalt'> & { readonly token: string }
}

const loginMs = 12 * 3_600_000
const username = z.string().trim().min(1).max(40)
const email = z.email().max(200).toLowerCase()
const password = z.string().min(8).max(200)
const optionalText = z.string().max(1_000).nullable().exactOptional()
const changesSchema = z.object({
  username: username.exactOptional(),
  email: email.exactOptional(),
  password: password.exactOptional(),
  bio: optionalText,
  image: optionalText,
})

export const accountCommands = [
  defineCommand({
    name: 'account register',
    summary: 'Create an account.',
    role: 'public',
    parameters: { user: param.json('name, address and password', z.object({ username, email, password })) },
    run: (input, { node }) => updateAccount(node, randomUUID(), input.user),
  }),
  defineCommand({
    name: 'account login',
    summary: 'Get a token.',
    role: 'public',
    parameters: {
      user: param.json('address and password', z.object({ email, password: z.string().max(200) })),
    },
    async run({ user: given }, { node }) {
      const [row] = (await node.query(user, { where: { email: given.email } })).rows
      const account = row && (await node.entity(user, row.key).ask('account'))
      const hash = await hashOf(given.password, account?.passwordHash.split(':')[0])
      if (row === undefined || account === undefined || !isSame(hash, account.passwordHash))
        throw new Fault('credentials-invalid', 'email or password is invalid')
      return loginOf(row.key, account)
    },
  }),
  defineCommand({
    name: 'account update',
    summary: 'Change your account.',
    role: 'user',
    parameters: { user: param.json('the changed fields', changesSchema) },
    run: (input, { node, caller }) => updateAccount(node, caller.id, input.user),
  }),
  defineCommand({
    name: 'account show',
    summary: 'Show your account.',
    role: 'user',
    parameters: {},
    async run(_, { node, caller }) {
      const [row = notFound('user')] = (await node.query(user, { keys: [caller.id] })).rows
      return loginOf(row.key, row.fields)
    },
  }),
] as const

export async function authenticate(node: Node, token: string): Promise<Caller | undefined> {
  const [id = '', untilMs] = token.split('.')
  if (!(Number(untilMs) > Date.now())) return undefined
  const [row] = (await node.query(user, { keys: [id] })).rows
  return row !== undefined && isSame(token, tokenOf(id, row.fields.tokenSalt, Number(untilMs)))
    ? { id, kind: 'user', roles: [] }
    : undefined
}

/** It signs tokens and names claims, so it must be the same on all nodes and must not change. */
export function secret(): string {
  const { CONDUIT_SECRET: value = '' } = process.env
  if (value.length < 32) throw new Error('Set CONDUIT_SECRET to at least 32 random characters')
  return value
}

async function updateAccount(
  node: Node,
  id: string,
  { password: plain, ...changes }: z.infer<typeof changesSchema>,
): Promise<Login> {
  const credentials =
    plain === undefined ? {} : { passwordHash: await hashOf(plain), tokenSalt: randomUUID() }
  const before = await node.entity(user, id).ask('account')
  // The key of a claim is a keyed hash, because erasure keeps an entity's key.
  const moves = (['username', 'email'] as const).flatMap((field) =>
    [before[field], changes[field] ?? before[field]].flatMap((value, index) =>
      value === ''
        ? []
        : {
            field,
            isTaken: index === 1,
            ref: node.entity(claim, sign(`${field} ${value.normalize('NFKC').toLowerCase()}`)),
          },
    ),
  )
  await node.transact(
    [node.entity(user, id), ...moves.map(({ ref }) => ref)],
    async (owner, ...claims) => {
      const now = await owner.ask('account')
      if (now.username !== before.username || now.email !== before.email)
        throw new Fault('account-conflict', 'The account was changed at the same time; try again')
      for (const [index, { field, isTaken }] of moves.entries())
        await (isTaken ? claims[index]?.ask('take', { owner: id, field }) : claims[index]?.ask('release'))
      await owner.ask('update', { ...changes, ...credentials })
    },
    { retry: true },
  )
  return loginOf(id, { ...before, ...changes, ...credentials })
}

function loginOf(id: string, account: Omit<Account, 'passwordHash'>): Login {
  const token = tokenOf(id, account.tokenSalt, Date.now() + loginMs)
  return {
    user: { username: account.username, email: account.email, bio: account.bio, image: account.image, token },
  }
}

function tokenOf(id: string, salt: string, untilMs: number): string {
  return `${id}.${untilMs}.${sign(`token ${id} ${untilMs} ${salt}`)}`
}

function sign(text: string): string {
  return createHmac('sha256', secret()).update(text).digest('base64url')
}

async function hashOf(plain: string, salt: string = randomUUID()): Promise<string> {
  return `${salt}:${(await promisify<string, string, number, Buffer>(scrypt)(plain, salt, 32)).toString('hex')}`
}

function isSame(a: string, b: string): boolean {
  return Buffer.byteLength(a) === Buffer.byteLength(b) && timingSafeEqual(Buffer.from(a), Buffer.from(b))
}
