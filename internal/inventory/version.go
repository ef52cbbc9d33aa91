package inventory

import (
	"archive/tar"
	"cmp"
	"encoding/json"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/tarwalk"
)

// The kinds of a [Version].
const (
	Provider = "provider"
	Module   = "module"
	Tool     = "tool"
)

const (
	versionsMax = 1000    // the most versions recorded for one stack
	nameMax     = 500     // bytes of a name or a version
	manifestMax = 8 << 20 // bytes
)

// A Version is a provider, module or tool that a stack uses. Version is "" if unknown.
type Version struct{ Kind, Name, Version string }

// Text returns the searchable form of v.
func (v Version) Text() string { return SearchText(v.Name, v.Version) }

// ReadDependencies returns the providers and remote modules in a run's dependency bundle.
func ReadDependencies(bundle io.Reader) ([]Version, error) {
	var providers []struct{ Source, Version string }
	var manifest struct {
		Modules []struct{ Source, Version string }
	}
	records := map[string]any{".terraform/assize-providers.json": &providers, ".terraform/modules/modules.json": &manifest}
	err := tarwalk.Limits{Entries: 200_000, Bytes: 2 << 30}.WalkGzip(bundle, func(h *tar.Header, content io.Reader) error {
		if into := records[path.Clean(h.Name)]; into != nil {
			return json.NewDecoder(io.LimitReader(content, manifestMax)).Decode(into)
		}
		return nil
	})
	var all []Version
	for _, p := range providers {
		all = append(all, Version{Provider, p.Source, p.Version})
	}
	for _, m := range manifest.Modules {
		if m.Source != "" && !strings.HasPrefix(m.Source, ".") {
			source, ref := splitSource(m.Source)
			all = append(all, Version{Module, source, cmp.Or(m.Version, ref)})
		}
	}
	return all, err
}

var userInfo = lazy.Regexp(`://.*@`)

// splitSource removes the user and the query of a module's source, which can hold
// credentials, and returns its ref.
func splitSource(source string) (name, ref string) {
	name, query, _ := strings.Cut(userInfo().ReplaceAllString(source, "://"), "?")
	values, _ := url.ParseQuery(query) // it keeps the valid pairs
	return name, values.Get("ref")
}

var providerSource = lazy.Regexp(`provider\["([^"]+)"\]`)

// VersionsOfState returns the tool that wrote a state, and its providers. A state has no
// provider versions and names no tool, so the tool is told by the providers' registry.
func VersionsOfState(toolVersion string, resources []state.Resource) []Version {
	var all []Version
	tool := "tofu or terraform"
	for _, r := range resources {
		m := providerSource().FindStringSubmatch(r.Provider)
		if m == nil || strings.HasPrefix(m[1], "terraform.io/builtin/") {
			continue
		}
		all = append(all, Version{Provider, m[1], ""})
		if strings.HasPrefix(m[1], "registry.opentofu.org/") {
			tool = "tofu"
		} else if strings.HasPrefix(m[1], "registry.terraform.io/") && tool != "tofu" {
			tool = "terraform"
		}
	}
	if toolVersion != "" {
		all = append(all, Version{Tool, tool, toolVersion})
	}
	return all
}

// Versions returns the distinct versions that contain no secret, the tool first.
func (f Filter) Versions(all []Version) []Version {
	var kept []Version
	for _, v := range all {
		text := v.Name + " " + v.Version
		if len(v.Name) <= nameMax && len(v.Version) <= nameMax && !f.copies.Holds(text) {
			kept = append(kept, Version{v.Kind, sanitizeText(v.Name), sanitizeText(v.Version)})
		}
	}
	slices.SortFunc(kept, func(a, b Version) int {
		return cmp.Or(cmp.Compare(b.Kind, a.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version))
	})
	kept = slices.Compact(kept)
	return kept[:min(len(kept), versionsMax)]
}
