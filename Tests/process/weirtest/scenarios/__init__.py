"""Hand-built networks that the tests of the API and of the console both replay."""
