// Bugs that the simulations of the ticket shop and of transactions must detect.
export const appMutants = [
  {
    name: 'a charge has no key',
    file: 'examples/tickets/payment.ts',
    find: "{ 'idempotency-key': idempotencyKey }",
    plant: '{}',
    seenAs: /The money does not add up/,
  },
  {
    name: 'a seat is checked and taken in separate messages',
    file: 'examples/tickets/entities.ts',
    find: "    hold({ state, metadata }, order: string) {\n      if (state.order !== '') throw new Fault('seat-taken', 'Somebody else has this seat')",
    plant:
      "check({ state }) { if (state.order !== '') throw new Fault('seat-taken', 'Taken') }, hold({ state, metadata }, order) {",
    also: {
      file: 'examples/tickets/app.ts',
      find: '    const price =',
      plant:
        "for (const key of seatKeys(flow.tenant, labels)) await flow.ask(seat, key, 'check')\nconst price =",
    },
    seenAs: /deep-equal|no longer has this seat|Cannot undo "hold"/,
  },
  {
    name: 'a payment has no compensation',
    file: 'examples/tickets/payment.ts',
    find: '{ compensate: cancelPayment }',
    plant: '{}',
    seenAs: /possible cause: examples\/tickets\/app\.ts:\d+: checkout\S+ is paused: The step "payment"/,
  },
  {
    name: 'a failed message keeps its change',
    file: 'runtime/durable/atomic/atomic.ts',
    find: 'cell.state = this.#saved.undo()',
    plant: 'void 0',
    seenAs: /a query for seat|deep-equal/,
  },
  {
    name: 'a repeated key is applied again',
    file: 'runtime/durable/keys/idempotent-ask.ts',
    find: 'const found = lookUpResults(cell, durable, request)',
    plant: 'const found = []',
    seenAs: /applied the key .* twice/,
  },
  {
    name: 'a queued run acts as the one before it',
    file: 'node/features/workflows/steps/step-runner.ts',
    find: 'withMetadata(metadata, () => task(signal))',
    plant: 'task(signal)',
    seenAs: /deep-equal/,
  },
  {
    name: 'a removed member goes on watching',
    file: 'node/server/http/sockets/socket-login.ts',
    find: 'operation.recheck?.(now)',
    plant: 'undefined',
    // Access is checked periodically and before each delivery, and either check would end the watch.
    also: {
      file: 'node/server/http/sockets/operations/operation.ts',
      find: "recheck(caller, 'delivery')",
      plant: 'undefined',
    },
    seenAs: /fay's watch/,
  },
  {
    name: 'a query ignores its tenant',
    file: 'node/features/queries/plan/query-plan.ts',
    find: 'compared.unshift([tenantField, tenant])',
    plant: 'void 0',
    seenAs: /A tenant sees another/,
  },
]

export const earlyUnlock = {
  name: 'an entity commits and unlocks before the decision',
  file: 'runtime/durable/transaction/lock.ts',
  find: 'if (change === undefined) {',
  plant: 'if (true) {',
}
