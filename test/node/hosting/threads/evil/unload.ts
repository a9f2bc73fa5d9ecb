// Faulty worker: throws while loading.
throw new SyntaxError('this file cannot be loaded')

export async function runThread(): Promise<void> {}
