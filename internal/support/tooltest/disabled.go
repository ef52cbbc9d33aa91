//go:build !integration && !e2e

package tooltest

// Enabled reports whether tests may start tools and databases.
const Enabled = false
