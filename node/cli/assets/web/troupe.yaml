config:
  identity:
    # Anyone who reaches the page can create an account with this role.
    registration: shopper
    # The page shows user ids. Remove this line before the first start to get random ids, which keep names out of histories.
    ids: names
