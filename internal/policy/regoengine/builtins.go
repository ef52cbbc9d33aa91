package regoengine

import (
	_ "embed" // for the manifests
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json"
	"github.com/open-policy-agent/opa/v1/ast"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/decision"
	"github.com/assize-iac/assize/internal/support/canonical"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The manifests are not generated: OPA's own writer leaves an empty allow_net out, and a reader
// takes an absent one for "every host".
//
// manifest lists the built-ins that every policy may call: 137 of OPA's 206 built-ins, those that
// are pure and cheap enough. manifestV0 adds eleven that OPA deprecated and that only files in Rego
// v0 may call; they are pure, and policies for plans use re_match, any and all.
//
//go:embed capabilities.json
var manifest string

//go:embed capabilities-v0.json
var manifestV0 string

// capabilitiesName and capabilitiesDigest identify the manifest. A decision-contract verdict is
// bound to both (docs/reference/decision.md#built-ins). The digest is the output of `sha256sum
// capabilities.json`; any change to the manifest requires a version 2.
const (
	capabilitiesName   = "assize-rego-capabilities-v1"
	capabilitiesDigest = "sha256:422ea05fbcf1211a36bbbc80069a366eb4af583e908a3b29afac644d409a2d51"
)

// manifestsDigest is the digest of both manifests: the output of `cat capabilities.json
// capabilities-v0.json | sha256sum`.
var manifestsDigest = sync.OnceValue(func() string { return canonical.DigestBytes([]byte(manifest + manifestV0)) })

// conventionBuiltins are allowed in conftest-style policies but not in decisions.
// time.now_ns is fixed to the evaluation time, trace and print do nothing, and the
// rest are pure. Keeping them out of the manifests keeps existing bundles valid.
var conventionBuiltins = []string{
	"crypto.hmac.equal", "crypto.hmac.md5", "crypto.hmac.sha1", "crypto.hmac.sha256", "crypto.hmac.sha512",
	"crypto.md5", "crypto.sha1", "crypto.sha256", "crypto.x509.parse_certificate_request", "crypto.x509.parse_certificates",
	"graph.reachable_paths", "internal.template_string", "io.jwt.decode", "json.match_schema", "json.verify_schema",
	"net.cidr_expand", "print", "regex.globs_match", "strings.render_template", "time.now_ns", "trace", "uuid.parse",
}

// conventionCapabilities returns what conftest-style policies may use. The
// compiler itself refuses the deprecated built-ins in v1 files.
func conventionCapabilities() (*ast.Capabilities, error) {
	caps, err := decisionCapabilities()
	if err != nil {
		return nil, err
	}
	deprecated, err := loadManifest(manifestV0)
	if err != nil {
		return nil, problem.New(api.Internal, decision.ErrorPrefix+"reading the manifest of deprecated built-ins: %w", err)
	}
	caps.Builtins = append(caps.Builtins, deprecated.Builtins...)
	for _, name := range conventionBuiltins {
		caps.Builtins = append(caps.Builtins, ast.BuiltinMap[name])
	}
	for _, parser := range configParsers(nil) {
		caps.Builtins = append(caps.Builtins, parser.Decl)
	}
	caps.Features = append(caps.Features, ast.FeatureKeywordsInRefs, ast.FeatureTemplateStrings)
	return caps, nil
}

// decisionCapabilities returns the compiler capabilities for a decision: exactly the manifest that
// the digest identifies.
func decisionCapabilities() (*ast.Capabilities, error) {
	if canonical.DigestBytes([]byte(manifest)) != capabilitiesDigest {
		return nil, problem.New(api.Internal, decision.ErrorPrefix+"the manifest of built-ins is not %s", capabilitiesName)
	}
	caps, err := loadManifest(manifest)
	if err != nil {
		return nil, problem.New(api.Internal, decision.ErrorPrefix+"reading the manifest of built-ins: %w", err)
	}
	if caps.AllowNet == nil || len(caps.AllowNet) != 0 || len(caps.FutureKeywords) != 0 || !slices.Equal(caps.Features, []string{ast.FeatureRegoV1}) {
		return nil, problem.New(api.Internal, decision.ErrorPrefix+"the manifest of built-ins allows more than it should")
	}
	caps.AllowNet = []string{} // allow no hosts, however a later OPA version reads the manifest
	return caps, nil
}

// loadManifest reads a manifest's names and takes their signatures from OPA.
// Decoding the signatures costs more than checking a small plan; TestManifestSignatures
// verifies that they are the same.
func loadManifest(text string) (*ast.Capabilities, error) {
	var m struct {
		Builtins []struct {
			Name string `json:"name"`
		} `json:"builtins"`
		Features       []string `json:"features"`
		FutureKeywords []string `json:"future_keywords"`
		AllowNet       []string `json:"allow_net"`
	}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return nil, err
	}
	caps := &ast.Capabilities{Features: m.Features, FutureKeywords: m.FutureKeywords, AllowNet: m.AllowNet}
	for _, b := range m.Builtins {
		if ast.BuiltinMap[b.Name] == nil {
			return nil, fmt.Errorf("unknown built-in %s", b.Name)
		}
		caps.Builtins = append(caps.Builtins, ast.BuiltinMap[b.Name])
	}
	return caps, nil
}

// isBuiltin reports whether any evaluator has a built-in with this name, in which case a call that
// fails to compile is a forbidden one. The last three are conftest's own.
func isBuiltin(name string) bool {
	switch name {
	case parseConfig, parseFileName, parseCombined:
		return true
	}
	return ast.BuiltinMap[name] != nil
}

// inManifest reports whether the manifest has a built-in of that name.
func inManifest(name string) bool { return strings.Contains(manifest, `"name": "`+name+`"`) }
