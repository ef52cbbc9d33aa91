package bundle

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/canonical"
	"github.com/assize-iac/assize/internal/support/problem"
)

// manifestText returns the manifest of a bundle with these files.
func manifestText(src policy.Source, entries []entry) ([]byte, error) {
	kept := src
	kept.Rego = regoOptions(bundleOptions(src.Rego))
	kept.Rego.Data = src.Rego.Data
	if kept.Digest() != src.Digest() {
		return nil, problem.New(api.Internal, "the bundle format cannot store one of this policy's options")
	}
	m := api.BundleManifest{Revision: src.Digest()}
	facts := &m.Metadata.Assize
	*facts = api.BundleFacts{
		Format: api.BundleFormat, Language: src.Language, Policy: src.Digest(),
		Evaluator: src.Bundle.Evaluator, Options: bundleOptions(src.Rego), Files: listFiles(entries),
	}
	if o := src.Bundle.OPA; o != nil {
		m.Roots, m.RegoVersion, m.FileRegoVersions = o.Roots, o.RegoVersion, o.FileRegoVersions
		facts.Capabilities = o.Capabilities
	}
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(m); err != nil {
		return nil, problem.New(api.Internal, "the manifest could not be written: %w", err)
	}
	return buf.Bytes(), nil
}

func bundleOptions(o policy.RegoOptions) *api.BundleOptions {
	out := api.BundleOptions{Namespaces: o.Namespaces, AllNamespaces: o.AllNamespaces, InputShape: o.InputShape, Contract: o.Contract}
	if len(out.Namespaces) == 0 && !out.AllNamespaces && out.InputShape == "" && out.Contract == "" {
		return nil
	}
	return &out
}

func regoOptions(o *api.BundleOptions) policy.RegoOptions {
	if o == nil {
		return policy.RegoOptions{}
	}
	return policy.RegoOptions{Namespaces: o.Namespaces, AllNamespaces: o.AllNamespaces, InputShape: o.InputShape, Contract: o.Contract}
}

func listFiles(entries []entry) []api.BundleFile {
	out := []api.BundleFile{}
	for _, e := range entries {
		out = append(out, api.BundleFile{Path: e.path, Name: e.name, Size: len(e.data), Digest: canonical.DigestBytes(e.data)})
	}
	return out
}

// isAssizeManifest reports whether a manifest has Assize's metadata.
func isAssizeManifest(text []byte) bool {
	var m struct {
		Metadata struct {
			Assize json.RawMessage `json:"assize"`
		} `json:"metadata"`
	}
	return json.Unmarshal(text, &m) == nil && m.Metadata.Assize != nil
}

// decodeStrict reads exactly one JSON value without unknown fields.
func decodeStrict(text []byte, into any) error {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	err := dec.Decode(into)
	if err == nil && len(bytes.TrimSpace(text[dec.InputOffset():])) > 0 {
		err = fmt.Errorf("unexpected data after the JSON value")
	}
	if err != nil {
		return problem.New(api.Invalid, "the bundle's manifest cannot be read: %w", err).
			WithHint("a newer version of assize may have written it; see `assize version`")
	}
	return nil
}

// openAssizeBundle reads a bundle that has Assize's metadata.
func openAssizeBundle(text []byte, files []entry) (src policy.Source, m api.BundleManifest, err error) {
	if err := decodeStrict(text, &m); err != nil {
		return src, m, err
	}
	facts := m.Metadata.Assize
	if facts.Format != api.BundleFormat {
		return src, m, problem.New(api.Invalid, "the bundle has the format %q, and this version reads %s", facts.Format, api.BundleFormat).
			WithHint("open it with the version of assize that wrote it, or build it again from its sources")
	}
	if facts.Evaluator == "" {
		return src, m, problem.New(api.Invalid, "the bundle's manifest has no evaluator")
	}
	if err := checkFileList(facts.Files, files); err != nil {
		return src, m, err
	}
	src = policy.Source{
		Language: facts.Language, Rego: regoOptions(facts.Options),
		Bundle: &policy.Bundle{Evaluator: facts.Evaluator},
	}
	if facts.Language == api.Rego {
		src.Bundle.OPA = &policy.OPA{
			Capabilities: facts.Capabilities,
			Roots:        m.Roots, RegoVersion: m.RegoVersion, FileRegoVersions: m.FileRegoVersions,
		}
	}
	for i, e := range files {
		switch name := facts.Files[i].Name; {
		case name != "":
			src.Rego.Data = append(src.Rego.Data, policy.File{Name: name, Data: e.data})
		case src.Bundle.OPA != nil && e.path == dataName:
			src.Bundle.OPA.Data = e.data
		default:
			src.Files = append(src.Files, policy.File{Name: e.path, Data: e.data})
		}
	}
	if len(src.Files) == 0 {
		return src, m, problem.New(api.Invalid, "the bundle contains no policy")
	}
	if got := src.Digest(); got != facts.Policy || got != m.Revision {
		return src, m, problem.New(api.Invalid, "the manifest has the policy digest %s, but the files have %s", policy.Short(facts.Policy), policy.Short(got)).
			WithHint("the bundle was modified; rebuild it from its sources")
	}
	return src, m, nil
}

// checkFileList compares the manifest's list with the files, both sorted by path.
func checkFileList(want []api.BundleFile, files []entry) error {
	have := map[string]entry{}
	for _, e := range files {
		have[e.path] = e
	}
	for _, f := range want {
		e, ok := have[f.Path]
		delete(have, f.Path)
		if !ok {
			return changedError("its manifest lists %q, which is missing", f.Path)
		}
		if f.Digest != canonical.DigestBytes(e.data) || f.Size != len(e.data) {
			return changedError("%q does not match its manifest entry", f.Path)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(have)) {
		return changedError("it contains %q, which its manifest does not list", path)
	}
	if !slices.IsSortedFunc(want, func(a, b api.BundleFile) int { return strings.Compare(a.Path, b.Path) }) {
		return changedError("the file list in its manifest is not sorted")
	}
	return nil
}

func changedError(format string, args ...any) error {
	return problem.New(api.Invalid, "the bundle was changed after it was built: "+format, args...).
		WithHint("build it again from its sources")
}
