title: Run a delivery service
order: 250
text: |
  Ore regrows in the `mine`, and the `smith` in the `workshop` pays points for it. Actions happen after your function returns, so take one step each time a timer fires.

  ## Example

  ```js
  function onStart() {
    every(3000, 'step')
  }

  function onTimer() {
    if (inventory().includes('plum')) say('I have a plum')
    else if (look().location !== 'orchard') go('orchard')
    else if (look().items.includes('plum')) take('plum')
  }
  ```

  `inventory()` lists what you carry, and `go` also takes the name of a location. Each step is chosen from what the avatar sees now, so a restart cannot confuse it.

  ## Your task

  Every 3 seconds, take one step:

  - If you carry ore, go to the workshop, or `give('smith', 'ore')` if you are there.
  - Otherwise go to the mine. If you are there, take ore if it has some, and else do nothing.

  Deploy it, and watch the Scores tab.
demo: |
  wait(3000); did(['go', 'orchard'])
  room({ items: ['plum'] })
  wait(6000); carries('plum')
starter: |
  function onStart() {
    every(3000, 'step')
  }

  function onTimer() {
    const { location, items } = look()

  }
hints:
  - >-
    `inventory().includes('ore')` tells you which way to go.
  - >-
    Decide from what you see, and not from a step counter. Then a failed step does no harm.
scene: |
  function step(...actions) {
    wait(3000)
    return did(...actions).ignoring('tell')
  }
  room({ location: 'mine' })
  step().when(({ actions }) => actions[0][0] === 'take', 'The mine is empty. Wait until look().items has ore.')
  room({ items: ['ore'] })
  restart()
  step(['take', 'ore'])
  restart()
  step(['go', 'workshop'])
  step(['give', 'smith', 'ore'])
  step(['go', 'mine'])
  room({ location: 'plaza' })
  step(['go', 'mine'])
solution: |
  function onStart() {
    every(3000, 'step')
  }

  function onTimer() {
    const { location, items } = look()
    if (inventory().includes('ore')) {
      if (location === 'workshop') give('smith', 'ore')
      else go('workshop')
    } else if (location !== 'mine') go('mine')
    else if (items.includes('ore')) take('ore')
  }
mistakes:
  - feedback: 'The mine is empty'
    code: |
      function onStart() { every(3000) }
      function onTimer() { if (look().location === 'mine') take('ore'); else go('mine') }
  - feedback: 'expected go("workshop")'
    code: |
      let hasOre = false
      function onStart() { every(3000) }
      function onTimer() {
        const { location, items } = look()
        if (hasOre && location === 'workshop') { give('smith', 'ore'); hasOre = false }
        else if (hasOre) go('workshop')
        else if (location !== 'mine') go('mine')
        else if (items.includes('ore')) { take('ore'); hasOre = true }
      }
