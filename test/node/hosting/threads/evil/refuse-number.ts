// Faulty worker: rejects a promise with a non-error value.
export async function runThread(): Promise<void> {
  void Promise.reject(5 as unknown as Error)
}
