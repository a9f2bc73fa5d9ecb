// Says what an operator loses by ending a hung handler, for the console and the inspector.
import type { HungItem } from '../../../../runtime/contracts/stuck.ts'

export function lossText({ name, path, loses = [] }: HungItem): string | undefined {
  const texts = {
    message: `The message "${name}" is not stored, so it is dropped and not run again.`,
    state: `${path} restarts, and loses its state.`,
  }
  return loses.length === 0 ? undefined : loses.map((loss) => texts[loss]).join(' ')
}
