// Rewrites a WebAssembly module to count steps, since V8 has no fuel of its own.
// Every function, loop and bulk operation subtracts from a global, and calls the host when it drops below zero.
// New items are appended, so no index changes and code that was valid before cannot refer to them.
import { wasm } from './wasm-api.ts'
import { WasmReader, WasmSections, block, concat, leb, section, vector } from './wasm-binary.ts'
import type { WasmExports } from './wasm-api.ts'
import type { Bytes } from './wasm-binary.ts'

const op = {
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  callIndirect: 0x11,
  globalGet: 0x23,
  globalSet: 0x24,
  const: 0x41,
  lessThan: 0x48,
  subtract: 0x6b,
  shiftRight: 0x76,
}
const noResult = 0x40
const voidFunction = [0x60, 0, 0]
/** Starts with enough fuel to initialize a trusted module before a meter is connected. */
const mutableInteger = [0x7f, 1, op.const, ...leb(2 ** 30), op.end]
const tableOfOneFunction = [0x70, 1, 1, 1]
/** init, copy and fill of memories and tables, whose last operand is a length. */
const bulkOps = new Set([0xfc08, 0xfc0a, 0xfc0b, 0xfc0c, 0xfc0e, 0xfc11])
/** memory.grow and table.grow, which are slow even when they fail. */
const growOps = new Set([0x40, 0xfc0f])
const growSteps = 1_000

interface Charges {
  fixed(steps: number): Bytes
  readonly byLength: Bytes
  readonly stepsPerInstruction: number
}

/**
 * Instruments a valid module that imports no globals or tables.
 * @param stepsPerInstruction 0 charges one step for a function or loop of any size, which suits only trusted code
 */
export function addMetering(sections: WasmSections, stepsPerInstruction: number): void {
  const type = sections.append(section.type, voidFunction)
  const table = sections.append(section.table, tableOfOneFunction)
  const fuel = sections.append(section.global, mutableInteger)
  const length = sections.append(section.global, mutableInteger)
  sections.export('$refuel', 'table', table)
  sections.export('$fuel', 'global', fuel)

  const refuel = [op.const, 0, op.callIndirect, ...leb(type), ...leb(table)]
  const check = concat([get(fuel), [op.const, 0, op.lessThan, op.if, noResult], refuel, [op.end]])
  const charge = (amount: Bytes) => concat([get(fuel), amount, [op.subtract], set(fuel), check])
  const charges: Charges = {
    fixed: (steps) => charge([op.const, ...leb(Math.floor(steps))]),
    byLength: concat([set(length), charge([...get(length), op.const, 4, op.shiftRight]), get(length)]),
    stepsPerInstruction,
  }
  const code = sections.read(section.code)
  sections.contents.set(section.code, vector(code.vector(() => block(meterFunction(code.block(), charges)))))
}

/** Connects an instrumented instance to its meter, and returns its fuel counter. */
export function connectMetering(exports: WasmExports, refuel: () => void): { value: number } {
  // A table accepts only WebAssembly functions, so the callback is imported and exported by a small module.
  const adapter = new WasmSections()
  const name = block(Buffer.from('refuel'))
  adapter.append(section.type, voidFunction)
  adapter.append(section.import, [...name, ...name, 0, 0])
  adapter.export('refuel', 'function', 0)
  const wrapped = new wasm.Instance(new wasm.Module(adapter.encode()), { refuel: { refuel } }).exports[
    'refuel'
  ]
  const table = exports['$refuel'] as { set(index: number, value: unknown): void }
  table.set(0, wrapped)
  return exports['$fuel'] as { value: number }
}

function meterFunction(body: Uint8Array, charges: Charges): Uint8Array {
  const reader = new WasmReader(body)
  const locals = reader.vector(() => {
    const count = reader.number()
    reader.type()
    return count
  })
  const localCount = locals.reduce((sum, count) => sum + count, 0)
  const entry = { offset: reader.offset, steps: 1 + localCount * charges.stepsPerInstruction }
  const sites: { offset: number; steps?: number }[] = [entry]
  // For each open block, the site that pays for its instructions: the innermost loop, or the function.
  const open = [entry]
  while (!reader.isDone) {
    const { offset } = reader
    const code = reader.instruction()
    const payer = open.at(-1) ?? entry
    payer.steps += charges.stepsPerInstruction
    if (code === op.loop) {
      const loop = { offset: reader.offset, steps: 1 }
      sites.push(loop)
      open.push(loop)
    } else if (code === op.block || code === op.if) open.push(payer)
    else if (code === op.end) open.pop()
    else if (bulkOps.has(code)) sites.push({ offset })
    else if (growOps.has(code)) sites.push({ offset, steps: growSteps })
  }
  const parts: Bytes[] = []
  let copied = 0
  for (const { offset, steps } of sites) {
    parts.push(body.subarray(copied, offset), steps === undefined ? charges.byLength : charges.fixed(steps))
    copied = offset
  }
  return concat([...parts, body.subarray(copied)])
}

function get(global: number): number[] {
  return [op.globalGet, ...leb(global)]
}

function set(global: number): number[] {
  return [op.globalSet, ...leb(global)]
}
