config:
  identity:
    # Anyone who reaches the page can create an account with this role.
    registration: shopper
