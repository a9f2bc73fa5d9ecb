// Faulty worker: causes an unhandled rejection.
export async function runThread(): Promise<void> {
  void Promise.reject(new TypeError('nobody awaits this'))
}
