package regoengine

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// addressStep matches one part of an address: a name and its optional instance key.
const addressStep = `[\pL\pN_-]+(?:\[(?:\d+|"(?:[^"\\]|\\.)*")\])?`

var dottedPath = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(addressStep + `(?:\.` + addressStep + `)+`)
})

// inferAddresses gives an address to each finding that has none and whose message
// contains exactly one planned address, so that exceptions can select it.
func inferAddresses(findings []api.Finding, p *plan.Plan) {
	if !slices.ContainsFunc(findings, func(f api.Finding) bool { return f.Address == "" }) {
		return
	}
	planned := make(map[string]bool, len(p.Changes))
	for _, changes := range [][]plan.Change{p.Changes, p.Deferred} {
		for i := range changes {
			planned[changes[i].Address] = true
		}
	}
	for _, invocation := range p.Invocations {
		planned[invocation.Address] = true
	}
	for i := range findings {
		if f := &findings[i]; f.Address == "" {
			f.Address = soleAddress(f.Message, planned)
			f.AddressInferred = f.Address != ""
		}
	}
}

// soleAddress returns the one planned address in a message, or "". An attribute
// path may follow the address.
func soleAddress(message string, planned map[string]bool) (sole string) {
	// sprintf's %q escapes the quotes of an instance key.
	message = strings.ReplaceAll(strings.ReplaceAll(message, `[\"`, `["`), `\"]`, `"]`)
	for _, path := range dottedPath().FindAllString(message, -1) {
		for path != "" && !planned[path] {
			path = path[:max(0, strings.LastIndexByte(path, '.'))]
		}
		if path != "" && sole != "" && path != sole {
			return ""
		}
		sole = cmp.Or(path, sole)
	}
	return sole
}
