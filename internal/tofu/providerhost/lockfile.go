package providerhost

import (
	"path/filepath"
	"runtime"
	"strings"

	"github.com/hashicorp/go-version"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Lock is one provider in a dependency lock file.
type Lock struct {
	Address string
	Version string
	Hashes  []string
}

// ParseLocks returns the providers of a lock file. It returns none if any part of the file is
// invalid or unknown, or if an address or a version would lead out of a plugin cache.
func ParseLocks(text []byte) (locks []Lock) {
	file, err := tfconfig.ParseLock(text)
	if err != nil || file.Partial {
		return nil
	}
	for _, p := range file.Providers {
		l := Lock{Address: p.Address, Version: p.Version, Hashes: p.Hashes}
		if l.Version == "" || !filepath.IsLocal(l.Path()) || strings.Count(l.Path(), string(filepath.Separator)) != 4 {
			return nil
		}
		locks = append(locks, l)
	}
	return locks
}

// Path returns the package's directory, relative to a plugin cache.
func (l Lock) Path() string {
	return filepath.Join(filepath.FromSlash(l.Address), l.Version, runtime.GOOS+"_"+runtime.GOARCH)
}

// Type returns the last part of the address, such as aws.
func (l Lock) Type() string { return l.Address[strings.LastIndexByte(l.Address, '/')+1:] }

// Satisfies reports whether the output of the tool's providers command lists the provider, and the locked version meets
// every constraint in that output. It is false for a prerelease, because the tools have their own rules for prereleases.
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
