package regoengine

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/bundle"
	"github.com/open-policy-agent/opa/v1/storage"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A bundleContents is a parsed, uncompiled policy.
type bundleContents struct {
	Modules      map[string]*ast.Module // by the file's name
	Data         map[string]any         // under data; nil without data files
	Capabilities string                 // digest of the built-ins that the policy may call
}

// describeForOPA returns the metadata for OPA's manifest.
func (p bundleContents) describeForOPA() (*policy.OPA, error) {
	version := ast.RegoV1.Int()
	out := &policy.OPA{Capabilities: p.Capabilities, RegoVersion: &version}
	var paths [][]string
	for name, m := range p.Modules {
		paths = append(paths, packagePath(m))
		if isV0(m) {
			if out.FileRegoVersions == nil {
				out.FileRegoVersions = map[string]int{}
			}
			out.FileRegoVersions[literalGlob.Replace(name)] = ast.RegoV0.Int()
		}
	}
	for key := range p.Data {
		paths = append(paths, []string{key})
	}
	out.Roots = minimalRoots(paths)
	if p.Data == nil {
		return out, nil
	}
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(p.Data); err != nil {
		return nil, problem.New(api.Invalid, decision.ErrorPrefix+"data cannot be encoded as JSON: %w", err)
	}
	out.Data = text.Bytes()
	return out, nil
}

// literalGlob escapes a file name so that it matches only itself as a glob.
var literalGlob = strings.NewReplacer(`*`, `\*`, `?`, `\?`, `[`, `\[`, `]`, `\]`, `{`, `\{`, `}`, `\}`, `,`, `\,`)

// isV0 reports whether the file was parsed as v0, which happens only if it is not valid v1.
func isV0(m *ast.Module) bool { return m.RegoVersionSpan().Min() == ast.RegoV0 }

// packagePath returns the package path in the form of OPA's roots, or nil if they cannot express
// it.
func packagePath(m *ast.Module) []string {
	path, err := storage.NewPathForRef(m.Package.Path)
	if err != nil {
		return nil
	}
	return path
}

// minimalRoots returns the shortest paths that contain all the others, since OPA rejects nested roots. A
// key that is empty or has a slash in it cannot be spelt as part of a root, so such a policy claims
// all of data.
func minimalRoots(paths [][]string) []string {
	slices.SortFunc(paths, slices.Compare)
	var out []string
	var last []string
	for _, path := range paths {
		if len(path) == 0 || slices.ContainsFunc(path, func(s string) bool { return s == "" || strings.Contains(s, "/") }) {
			return []string{""}
		}
		if last == nil || !slices.Equal(last, path[:min(len(last), len(path))]) {
			last = path
			out = append(out, strings.Join(path, "/"))
		}
	}
	return out
}

// verifyManifest compares a bundle's manifest with its files, so that OPA cannot load a different policy
// from the one evaluated here (docs/reference/bundle.md#verification). Assize's bundles must match
// [bundleContents.describeForOPA] exactly; OPA's must satisfy their own manifest. Plain files have
// nothing to verify.
func (p bundleContents) verifyManifest(b *policy.Bundle) error {
	if b == nil || b.OPA == nil {
		return nil
	}
	if b.Evaluator == "" {
		return p.checkRoots(b.OPA)
	}
	if b.OPA.Capabilities != p.Capabilities {
		return problem.New(api.Invalid, decision.ErrorPrefix+"the bundle was checked with the built-ins %s, and this build allows others (%s)",
			policy.Short(b.OPA.Capabilities), policy.Short(p.Capabilities)).
			WithHint("rebuild the bundle with this version of assize")
	}
	truth, err := p.describeForOPA()
	if err != nil {
		return err
	}
	if !bytes.Equal(b.OPA.Data, truth.Data) {
		return inconsistentError("data.json does not match the bundle's --data files")
	}
	if !reflect.DeepEqual(b.OPA, truth) {
		return inconsistentError("the roots or Rego versions in its manifest do not match its files")
	}
	return nil
}

// checkRoots applies OPA's own checks: packages and documents must be within the roots, and each file
// must be in its declared Rego version.
func (p bundleContents) checkRoots(claim *policy.OPA) error {
	owned := []string{""}
	if claim.Roots != nil {
		owned = nil
		for _, root := range claim.Roots {
			owned = append(owned, strings.Trim(root, "/"))
		}
	}
	m := bundle.Manifest{RegoVersion: claim.RegoVersion, FileRegoVersions: claim.FileRegoVersions}
	for _, name := range slices.Sorted(maps.Keys(p.Modules)) {
		module := p.Modules[name]
		if path := packagePath(module); path == nil || !bundle.RootPathsContain(owned, strings.Join(path, "/")) {
			return inconsistentError("its roots %q do not cover %s (%s)", owned, module.Package, name)
		}
		declared, err := m.RegoVersionForFile("/" + name)
		if err != nil {
			return inconsistentError("invalid manifest entry for %s: %v", name, err)
		}
		// Only a v0 file must be declared as such. A file that parses as Rego v1 means the same in v0, if it is valid
		// in v0.
		if isV0(module) && declared != ast.RegoV0 {
			return inconsistentError("%s is Rego v0, but the manifest does not declare that", name)
		}
	}
	return checkDataRoots(owned, "", p.Data)
}

// checkDataRoots checks that every data document below path lies within one of the roots that the bundle's manifest
// declares.
func checkDataRoots(owned []string, path string, node map[string]any) error {
	for _, key := range slices.Sorted(maps.Keys(node)) {
		at := strings.TrimPrefix(path+"/"+key, "/")
		if bundle.RootPathsContain(owned, at) {
			continue
		}
		below, isObject := node[key].(map[string]any)
		holdsRoot := slices.ContainsFunc(owned, func(root string) bool { return bundle.RootPathsContain([]string{at}, root) })
		if !isObject || !holdsRoot {
			return inconsistentError("its roots %q do not cover the document %s", owned, at)
		}
		if err := checkDataRoots(owned, at, below); err != nil {
			return err
		}
	}
	return nil
}

func inconsistentError(format string, args ...any) error {
	return problem.New(api.Invalid, decision.ErrorPrefix+"inconsistent bundle: "+format, args...).
		WithHint("rebuild the bundle from its sources")
}
