// The package manager requires a header. This target only needs to be linked.
