// Package starter holds the rule files that `assize init --starter-pack` writes.
package starter

import (
	"embed"
	"iter"
	"slices"
	"strings"
)

//go:embed rules/*.yaml
var pack embed.FS

// Covered lists the providers that have rules. Their files start with their names.
var Covered = []string{"aws", "azurerm", "google", "kubernetes"}

// utilities lists the providers that manage no infrastructure, and so need no starter rules.
var utilities = []string{"archive", "cloudinit", "external", "http", "local", "null", "random", "template", "terraform", "time", "tls"}

// Files yields the name and content of the rule files for some providers, and those that apply to
// every provider, sorted by name.
func Files(providers []string) iter.Seq2[string, []byte] {
	unused := slices.DeleteFunc(slices.Clone(Covered), func(name string) bool { return slices.Contains(providers, name) })
	return func(yield func(string, []byte) bool) {
		entries, _ := pack.ReadDir("rules") // embedded files are always readable
		for _, e := range entries {
			if slices.ContainsFunc(unused, func(name string) bool { return strings.HasPrefix(e.Name(), name) }) {
				continue
			}
			data, _ := pack.ReadFile("rules/" + e.Name())
			if !yield(e.Name(), data) {
				return
			}
		}
	}
}

// Uncovered returns the providers that manage infrastructure and have no rules.
func Uncovered(providers []string) []string {
	return slices.DeleteFunc(slices.Clone(providers), func(name string) bool {
		return slices.Contains(Covered, name) || slices.Contains(utilities, name)
	})
}
