// Commands for the node registry, join tokens and node policies.
import { param } from 'troupe'
import { toUnits } from '../world/accounts.ts'
import { findNode } from '../world/nodes.ts'
import { summarizeNode } from '../world/views.ts'
import { checkOwner } from '../world/world.ts'
import { given, operation } from './operation.ts'
import { capabilitiesOption, parseCapabilities, parseList } from './parameters.ts'
import type { Operation } from './operation.ts'

export const nodeOperations: readonly Operation[] = [
  operation({
    name: 'academy node list',
    summary: 'List the nodes with their owners, policies and prices.',
    role: 'player',
    route: 'GET /nodes',
    run: (_, { world }) => world.nodes.all().map((node) => summarizeNode(world, node)),
  }),
  operation({
    name: 'academy node invite',
    summary: 'Get a join token for a local node that you will own.',
    role: 'developer',
    route: 'POST /join-tokens',
    parameters: { name: param.text('name of the new node') },
    run: ({ name }, { coordinator, user, checkUsers }) =>
      coordinator.registry.invite(user.id, name, checkUsers),
    render: ({ commands }) => commands.join('\n'),
  }),
  operation({
    name: 'academy node set',
    summary: 'Set whom your node admits, and offer its capacity at a price.',
    role: 'developer',
    route: 'PATCH /nodes/:name',
    parameters: {
      name: param.text('node name or ID'),
      admits: param.option(
        param.choice('everyone, or the owner and the listed users', ['everyone', 'listed']),
      ),
      users: param.option(param.text('the listed users, separated by commas, or none')),
      capacity: param.option(param.count('the most avatars', { min: 0, max: 100_000 })),
      price: param.option(param.number('credits per avatar and hour')),
      capabilities: capabilitiesOption,
      owner: param.option(param.text('its new owner, or none; administrators only')),
    },
    async run({ name, admits, capacity, ...input }, { world, user, transact, findUser }) {
      const node = findNode(world, name)
      checkOwner(user, node.owner, `The node ${node.name}`)
      if (input.owner !== undefined) checkOwner(user, '', 'The right to assign nodes')
      const owner =
        input.owner === undefined ? undefined : input.owner === 'none' ? '' : await findUser(input.owner)
      const users =
        input.users === undefined ? undefined : await Promise.all(parseList(input.users).map(findUser))
      const price = input.price === undefined ? undefined : toUnits(input.price)
      const capabilities = parseCapabilities(input.capabilities)
      await transact(() => {
        world.nodes.update(node.id, given({ admits, capacity, owner, users, price, capabilities }))
        // Only an administrator can raise the rent of avatars that are already there.
        if (user.isAdmin && price !== undefined)
          for (const { id } of world.avatars.group(`node ${node.id}`)) world.avatars.update(id, { price })
      })
      return summarizeNode(world, findNode(world, node.id))
    },
  }),
]
