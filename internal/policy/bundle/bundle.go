// Package bundle builds and verifies reproducible policy archives, and reads those
// from `opa build` (docs/reference/bundle.md). It works in memory and does not compile
// policies.
package bundle

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/canonical"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Bundle limits (docs/reference/bundle.md#verification). They also apply to building, so that every
// built bundle can be opened.
const (
	MaxBytes   = 64 << 20 // of the archive, packed and unpacked
	maxEntries = 5_000    // including the manifest
)

// Names of bundle entries that are not policy files.
const (
	manifestName = ".manifest"
	dataName     = "data.json"     // the document that OPA loads under data
	keptDir      = ".assize/data/" // the original --data files behind data.json, named by number
)

// An entry is one file of a bundle.
type entry struct {
	path string // in the bundle
	name string // original name of a --data file
	data []byte
}

// Build writes the bundle of a policy that an engine has accepted: src.Bundle holds that engine's
// metadata ([policy.Checked]).
func Build(src policy.Source) ([]byte, error) {
	entries, err := sourceEntries(src)
	if err != nil {
		return nil, err
	}
	text, err := manifestText(src, entries)
	if err != nil {
		return nil, err
	}
	entries = append(entries, entry{path: manifestName, data: text})
	sortEntries(entries)
	if err := checkEntries(entries); err != nil {
		return nil, err
	}
	return packArchive(entries)
}

// Open reads a bundle and returns its policy and description, both with an empty path. Any damage
// is an error.
func Open(data []byte) (policy.Source, api.Bundle, error) {
	src, m, err := openBundle(data)
	if err != nil {
		return policy.Source{}, api.Bundle{}, err
	}
	src.Bundle.Digest = canonical.DigestBytes(data)
	return src, api.Bundle{
		Size: len(data), Digest: src.Bundle.Digest,
		Revision: m.Revision, Roots: m.Roots, BundleFacts: m.Metadata.Assize,
	}, nil
}

func openBundle(data []byte) (src policy.Source, m api.BundleManifest, err error) {
	if len(data) > MaxBytes {
		return src, m, tooLarge()
	}
	files, err := unpackArchive(data)
	if err != nil {
		return src, m, err
	}
	var text []byte
	if i := slices.IndexFunc(files, func(e entry) bool { return e.path == manifestName }); i >= 0 {
		text = files[i].data
		files = slices.Delete(files, i, i+1)
	}
	sortEntries(files)
	if text == nil || !isAssizeManifest(text) {
		return openOPA(text, files)
	}
	if src, m, err = openAssizeBundle(text, files); err != nil {
		return src, m, err
	}
	return src, m, checkCanonical(src, data)
}

// checkCanonical compares the archive with one that Build makes from its content. This catches differences
// in order, mode, time, compression or encoding that other checks allow, so each policy version has
// one digest.
func checkCanonical(src policy.Source, data []byte) error {
	rebuilt, err := Build(src)
	if err != nil {
		return err
	}
	if !bytes.Equal(rebuilt, data) {
		return problem.New(api.Invalid, "the bundle was repacked or modified after assize built it").
			WithHint("use the file that `assize policy build` wrote, or build it again from its sources")
	}
	return nil
}

// sourceEntries lists the files of a bundle but its manifest, sorted by path.
func sourceEntries(src policy.Source) ([]entry, error) {
	isRego := src.Language == api.Rego
	if len(src.Files) == 0 || src.Bundle == nil || (src.Bundle.OPA != nil) != isRego || !isRego && !src.Rego.IsZero() {
		return nil, problem.New(api.Internal, "the policy must be compiled before it is bundled")
	}
	var out []entry
	for _, f := range src.Files {
		if !isPolicyFile(src.Language, f.Name) {
			return nil, problem.New(api.Invalid, "a %s bundle cannot contain the file %q", src.Language, f.Name).
				WithHint("%s policies end in %s, in lower case", src.Language, strings.Join(fileExtensions(src.Language), ", "))
		}
		out = append(out, entry{path: f.Name, data: f.Data})
	}
	for i, f := range src.Rego.Data {
		if err := checkName(f.Name); err != nil {
			return nil, err
		}
		out = append(out, entry{path: fmt.Sprintf("%s%04d", keptDir, i), name: f.Name, data: f.Data})
	}
	if src.Bundle.OPA != nil && src.Bundle.OPA.Data != nil {
		out = append(out, entry{path: dataName, data: src.Bundle.OPA.Data})
	}
	sortEntries(out)
	return out, nil
}

func checkEntries(entries []entry) error {
	if len(entries) > maxEntries {
		return tooMany()
	}
	for i, e := range entries {
		if err := checkName(e.path); err != nil {
			return err
		}
		if i > 0 && entries[i-1].path == e.path {
			return problem.New(api.Invalid, "the bundle contains %q twice", e.path)
		}
	}
	return nil
}

// fileExtensions returns a language's file extensions. OPA accepts no others, and is case-sensitive.
func fileExtensions(lang api.Language) []string {
	switch lang {
	case api.Rules:
		return []string{".json", ".yaml", ".yml"}
	case api.Rego:
		return []string{".rego"}
	case api.CUE:
		return []string{".cue"}
	}
	return nil
}

// isPolicyFile reports whether a file is a source file of the language rather than bundle metadata.
func isPolicyFile(lang api.Language, name string) bool {
	return slices.Contains(fileExtensions(lang), path.Ext(name)) && !strings.HasPrefix(name, ".assize/")
}

func sortEntries(entries []entry) {
	slices.SortStableFunc(entries, func(a, b entry) int { return strings.Compare(a.path, b.path) })
}

func tooLarge() error {
	return problem.New(api.TooLarge, "the bundle is larger than %d MiB", MaxBytes>>20)
}

func tooMany() error {
	return problem.New(api.TooLarge, "the bundle contains more than %d files", maxEntries)
}
