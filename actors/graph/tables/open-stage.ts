// Opens the stage of an import, in a thread unless its tables are parsed sooner than a thread starts.
import { GraphThread } from '../threads/graph-thread.ts'
import { TableStage } from './table-stage.ts'

const localBytesMax = 32_768

export type Stage = Pick<GraphThread<TableStage>, 'call' | 'close'>

export function openStage(tableBytes: number): Stage {
  if (tableBytes > localBytesMax) return new GraphThread<TableStage>('tables')
  const stage = new TableStage()
  return {
    call: (method, args) => Promise.try(() => Reflect.apply(stage[method], stage, args) as never),
    close: () => Promise.resolve(stage.close()),
  }
}
