// Commands of the messenger.
import { defineCommand, param } from 'troupe'
import { anyCount, deviceOf, owner, paging } from './command-parts.ts'
import type { AppCommand } from 'troupe'

const chatName = param.text('the name or ID of a group, device or contact')
const peers = param.repeated(param.text('a device or contact'))

export const chatCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'graph chats',
    summary: 'List direct and group chats.',
    ...owner,
    run: (_, context) => deviceOf(context).chat.list(),
  }),
  defineCommand({
    name: 'graph chat send',
    summary: 'Send an end-to-end encrypted message, now or when there is a connection.',
    ...owner,
    parameters: { chat: chatName, text: param.words('the message') },
    run: ({ chat, text }, context) => deviceOf(context).chat.send(chat, text),
    render: ({ number }) => `Queued message ${number}.`,
  }),
  defineCommand({
    name: 'graph chat read',
    summary: 'Show the last messages of a chat.',
    ...owner,
    parameters: {
      chat: chatName,
      limit: paging.limit,
      before: param.option(param.count('only messages with a lower number', anyCount)),
    },
    run: ({ chat, limit, before }, context) => deviceOf(context).chat.messages(chat, limit, before),
    render: (messages) =>
      messages
        .map(({ number, name, text }) => `${number}  ${name}: ${text.replaceAll('\n', '\n    ')}`)
        .join('\n') || 'No messages.',
  }),
  defineCommand({
    name: 'graph chat create',
    summary: 'Create a group chat.',
    ...owner,
    parameters: { name: param.text('the name of the group'), member: peers },
    run: ({ name, member }, context) => deviceOf(context).chat.createGroup(name, member),
  }),
  defineCommand({
    name: 'graph chat members',
    summary: 'Add or remove members of a group that this device created.',
    ...owner,
    parameters: { chat: chatName, add: peers, remove: peers },
    run: ({ chat, ...change }, context) => deviceOf(context).chat.changeGroup(chat, change),
  }),
]
