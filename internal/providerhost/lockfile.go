package providerhost

import (
	"path/filepath"
	"runtime"
	"strings"

	"github.com/hashicorp/go-version"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// A Lock is one provider in a dependency lock file.
type Lock struct {
	Address     string   `hcl:"address,label"`
	Version     string   `hcl:"version"`
	Constraints string   `hcl:"constraints,optional"`
	Hashes      []string `hcl:"hashes,optional"`
}

// ParseLocks returns the providers of a lock file, or none if it is invalid.
func ParseLocks(text []byte) []Lock {
	var content struct {
		Providers []Lock `hcl:"provider,block"`
	}
	file, diagnostics := hclsyntax.ParseConfig(text, "", hcl.InitialPos)
	if diagnostics.HasErrors() || gohcl.DecodeBody(file.Body, nil, &content).HasErrors() {
		return nil
	}
	for _, l := range content.Providers {
		if !filepath.IsLocal(l.Path()) || strings.Count(l.Path(), string(filepath.Separator)) != 4 {
			return nil
		}
	}
	return content.Providers
}

// Path returns the package's directory, relative to a plugin cache.
func (l Lock) Path() string {
	return filepath.Join(filepath.FromSlash(l.Address), l.Version, runtime.GOOS+"_"+runtime.GOARCH)
}

// Type returns the last part of the address, such as aws.
func (l Lock) Type() string { return l.Address[strings.LastIndexByte(l.Address, '/')+1:] }

// Satisfies reports whether the output of the tool's providers command lists the provider,
// and the locked version meets every constraint there. A prerelease never does, because
// the tools have rules of their own for it.
func (l Lock) Satisfies(requirements string) bool {
	locked, err := version.NewSemver(l.Version)
	if err != nil || locked.Prerelease()+locked.Metadata() != "" {
		return false
	}
	listed := false
	for line := range strings.Lines(requirements) {
		_, text, found := strings.Cut(line, "provider["+l.Address+"]")
		listed = listed || found
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		constraints, err := version.NewConstraint(text)
		if err != nil || strings.ContainsAny(text, "-+") || !constraints.Check(locked) {
			return false
		}
	}
	return listed
}
