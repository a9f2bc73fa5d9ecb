title: Pay less rent
order: 240
text: |
  A node's owner may charge rent, and without credits your code is suspended. `look().rent` is what you pay an hour. `look().nodes` lists the nodes that admit you, as `{ name, price }`. `travel(name)` moves you.

  ## Example

  ```js
  function onStart() {
    for (const node of look().nodes) {
      console.log(node.name + ' costs ' + node.price)
      if (node.price === 0) return travel(node.name)
    }
  }
  ```

  This reads the offers, and moves to the first node that is free. `return` ends the function, so it travels only once.

  ## Your task

  Once a minute, travel straight to the cheapest node, but only if it costs less than you pay now. The list can be in any order.
demo: |
  room({ node: 'oslo', rent: 5, nodes: [{ name: 'oslo', price: 5 }, { name: 'lima', price: 0 }] })
  did(['travel', 'lima'])
starter: |
  function onStart() {
    every(60000, 'compare')
  }

  function onTimer() {
    console.log(look().nodes)
  }
hints:
  - >-
    Loop over the nodes, and keep the one with the lowest price in a variable.
  - >-
    Compare its `price` with `look().rent`.
scene: |
  const cheap = pick('cairo', 'seoul', 'quito')
  const journeys = ({ actions }) => actions.filter(([name]) => name === 'travel').length
  room({ node: 'oslo', rent: 5, nodes: [{ name: 'oslo', price: 5 }, { name: 'lima', price: 6 }] })
  start()
  room({ nodes: [{ name: 'lima', price: 3 }, { name: cheap, price: 1 }, { name: 'perth', price: 2 }, { name: 'oslo', price: 5 }] })
  wait(60000); did(['travel', cheap]).ignoring('tell').when((seen) => journeys(seen) > 1, 'Find the cheapest node first, and travel once.')
    .when(({ actions }) => actions.some(([, to]) => to === 'lima' || to === 'perth'), 'That node is cheaper, but not the cheapest. Compare each price with the best one so far.')
  room({ nodes: [{ name: 'lima', price: 1 }, { name: cheap, price: 1 }] })
  wait(60000); did().ignoring('tell').when(journeys, 'No node is cheaper now, so stay.')
solution: |
  function onStart() {
    every(60000, 'compare')
  }

  function onTimer() {
    let best = { price: look().rent }
    for (const node of look().nodes) {
      if (node.price < best.price) best = node
    }
    if (best.name) travel(best.name)
  }
mistakes:
  - feedback: 'travel once'
    code: |
      function onStart() { every(60000) }
      function onTimer() { for (const n of look().nodes) if (n.price < look().rent) travel(n.name) }
  - feedback: 'not the cheapest'
    code: |
      function onStart() { every(60000) }
      function onTimer() { const best = look().nodes.find((n) => n.price < look().rent); if (best) travel(best.name) }
  - feedback: 'not the cheapest'
    code: |
      function onStart() { every(60000) }
      function onTimer() { const best = look().nodes.findLast((n) => n.price < look().rent); if (best) travel(best.name) }
