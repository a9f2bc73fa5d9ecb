// A user's page with the components that the built-in pages do not use.
export default ({ React, h, Page, Grid, Card, Editor, Graph, Code, Button }) => {
  const nodes = ['read', 'clean', 'join', '"<b>', 'load', 'alone'].map((id) => ({ id, label: id }))
  const edges = [
    [0, 1],
    [1, 2],
    [3, 2],
    [2, 4],
    [1, 3],
  ].map(([from, to]) => ({ from: nodes[from].id, to: nodes[to].id }))
  return function Widgets() {
    const [text, setText] = React.useState('const a = "b" // note')
    if (text === 'break') throw new Error('a bug in the page')
    const graph = (layout) =>
      h(
        Card,
        { key: layout, title: layout, flush: true },
        h(Graph, { label: layout, layout, nodes, edges, onSelect: setText }),
      )
    return h(
      Page,
      { title: 'Widgets', actions: h(Button, { onClick: () => setText('break') }, 'Break') },
      h(Editor, { label: 'Source', value: text, onChange: setText, height: 100 }),
      h(Code, null, text),
      h(Grid, null, ['layers', 'force'].map(graph)),
    )
  }
}
