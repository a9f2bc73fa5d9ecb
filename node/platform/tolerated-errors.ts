// Keeps the thread alive when a specific error, thrown into an actor's late callback, is never caught.

const tolerated = new WeakMap<object, () => void>()

/** The listener is installed on first use. It also sees unhandled rejections, which Node.js raises as exceptions. */
export function tolerateUncaught(error: Error, report: () => void): void {
  tolerated.set(error, report)
  if (!process.listeners('uncaughtException').includes(onUncaught))
    process.on('uncaughtException', onUncaught)
}

function onUncaught(error: Error): void {
  const report = tolerated.get(error)
  if (report !== undefined) report()
  else if (process.listenerCount('uncaughtException') === 1) {
    // Any other error gets Node's default handling.
    process.off('uncaughtException', onUncaught)
    process.nextTick(() => {
      throw error
    })
  }
}
