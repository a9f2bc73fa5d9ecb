// Faults for rejected thread moves.
import { Fault } from '../../../../runtime/faults/fault.ts'
import type { HomeState } from '../../directory/home-table.ts'

export function threadUnknown(path: string, slot: number): Fault {
  return new Fault('thread-unknown', `Cannot move "${path}": the node has no thread ${slot}`, {
    hint: 'See "threads"; 0 is the main thread.',
  })
}

export function unhosted(path: string, definition: string): Fault {
  return new Fault('move-refused', `Cannot move "${path}": "${definition}" is not loaded in the threads`, {
    hint: 'Name its module in the option `load`.',
  })
}

export function movesFull(path: string): Fault {
  return new Fault('moves-full', `Cannot move "${path}": too many moves are under way`, {
    hint: 'Wait for some to end.',
  })
}

export function actorUnknown(path: string): Fault {
  return new Fault('actor-unknown', `Cannot move "${path}": no actor lives there`, {
    hint: 'Run "tree" to list actors.',
  })
}

export function notRoot(path: string, rootPath: string): Fault {
  return new Fault(
    'move-refused',
    `Cannot move "${path}": it is not a root, it lives and moves with "${rootPath}"`,
    {
      hint: `Move "${rootPath}".`,
    },
  )
}

export function sharesPathPrefix(path: string, kin: string): Fault {
  return new Fault('move-refused', `Cannot move "${path}": it shares its path with the root "${kin}"`, {
    hint: 'Give movable roots paths that are not prefixes of each other.',
  })
}

export function notSettled(path: string, state: HomeState): Fault {
  return new Fault('move-refused', `Cannot move "${path}": it is ${state}`, {
    hint: 'Wait until that is over, and move again.',
  })
}

export function dedicatedTo(path: string, slot: number): Fault {
  return new Fault('move-refused', `Cannot move "${path}": thread ${slot} is dedicated to another actor`, {
    hint: 'Choose another thread.',
  })
}

export function noMoveTarget(path: string): Fault {
  return new Fault('thread-unknown', `Cannot move "${path}": the node has no threads, and is in no cluster`, {
    hint: 'Start it with the option `threads` or `cluster`, and say where to.',
  })
}
