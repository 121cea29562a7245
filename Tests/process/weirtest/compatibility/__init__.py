"""Checks that this version is compatible with a release. Each check yields one line for each difference."""
