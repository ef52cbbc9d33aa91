package bundle

import (
	"path"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// opaManifest has every field of OPA's bundle manifest.
type opaManifest struct {
	Revision         string         `json:"revision"`
	Roots            []string       `json:"roots"`
	Wasm             []any          `json:"wasm"`
	RegoVersion      *int           `json:"rego_version"`
	FileRegoVersions map[string]int `json:"file_rego_versions"`
	Metadata         map[string]any `json:"metadata"`
}

// openOPA reads a Rego bundle from `opa build`: modules, one data.json, and an optional manifest
// (docs/reference/bundle.md#opa-bundles). The rest of OPA's format is rejected by name, since OPA
// might evaluate content that Assize ignores.
func openOPA(text []byte, files []entry) (src policy.Source, m api.BundleManifest, err error) {
	var opa opaManifest
	if text != nil {
		if err := decodeStrict(text, &opa); err != nil {
			return src, m, err
		}
		if len(opa.Wasm) > 0 {
			return src, m, compiledPolicyError(".manifest lists WebAssembly modules")
		}
	}
	src = policy.Source{Language: api.Rego, Bundle: &policy.Bundle{
		OPA: &policy.OPA{Roots: opa.Roots, RegoVersion: opa.RegoVersion, FileRegoVersions: opa.FileRegoVersions},
	}}
	for _, e := range files {
		switch {
		case isPolicyFile(api.Rego, e.path):
			src.Files = append(src.Files, policy.File{Name: e.path, Data: e.data})
		case e.path == dataName:
			src.Rego.Data = []policy.File{{Name: dataName, Data: e.data}}
		default:
			return src, m, foreignFileError(e.path)
		}
	}
	if len(src.Files) == 0 {
		return src, m, problem.New(api.Invalid, "the bundle contains no policy").
			WithHint("create the bundle with `assize policy build`, or with `opa build` for Rego")
	}
	m = api.BundleManifest{Revision: opa.Revision, Roots: opa.Roots, RegoVersion: opa.RegoVersion, FileRegoVersions: opa.FileRegoVersions}
	m.Metadata.Assize = api.BundleFacts{Language: api.Rego, Policy: src.Digest(), Files: listFiles(files)}
	return src, m, nil
}

// foreignFileError returns the error for a file that does not belong in a Rego bundle.
func foreignFileError(name string) error {
	switch base := path.Base(name); {
	case strings.HasSuffix(base, "signatures.json"):
		return problem.New(api.Invalid, "the bundle is signed (%q), and signatures are not verified here", name).
			WithHint("compare the bundle's digest, which `assize policy inspect` prints, and build it without --signing-key")
	case base == "policy.wasm", base == "plan.json", base == "plan.pb":
		return compiledPolicyError(name)
	case base == "patch.json":
		return problem.New(api.Invalid, "the bundle is a delta bundle (%q), which is not supported", name)
	}
	return problem.New(api.Invalid, "the bundle contains %q, which is not a policy file", name).
		WithHint("make it with `opa build`, which puts all documents into one data.json, or with `assize policy build`")
}

func compiledPolicyError(what string) error {
	return problem.New(api.Invalid, "the bundle contains a compiled policy (%s): only Rego source is supported", what).
		WithHint("build it with `opa build --target rego`")
}
