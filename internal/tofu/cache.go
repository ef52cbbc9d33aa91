package tofu

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
)

// CacheDir creates and returns a directory in Assize's cache for this user. It returns
// "" if there is no usable cache, and never creates a home directory.
func CacheDir(name string) string {
	caches, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	_ = os.Mkdir(caches, 0o700)
	dir := filepath.Join(caches, "assize", name)
	if !pathExists(caches) || os.MkdirAll(dir, 0o700) != nil {
		return ""
	}
	return dir
}

// versionJSON returns the output of version -json, cached by the binary's digest.
func (s Session) versionJSON(ctx context.Context) ([]byte, error) {
	file := s.tool.versionCache()
	if out, err := os.ReadFile(file); err == nil && json.Valid(out) {
		return out, nil
	}
	out, err := s.captureOutput(ctx, "version", "-json")
	out = skipWarnings(out)
	if err == nil && file != "" {
		_ = os.WriteFile(file, out, 0o600) // ignore the error: a partly written file is not valid JSON, so it is never used
	}
	return out, err
}

// versionCache returns the cache file for the tool's version, or "". A wrapper or a version manager's shim
// gets no cache file, because the same program can start any version of the tool.
func (t Tool) versionCache() string {
	if !t.isOriginal() {
		return ""
	}
	digest, err := t.Digest()
	dir := CacheDir("versions")
	if err != nil || dir == "" {
		return ""
	}
	return filepath.Join(dir, strings.TrimPrefix(digest, "sha256:"))
}

// A VersionCache remembers the version of one program, so that its sessions ask for the version only once.
type VersionCache struct{ version string }

// NewVersionCache returns a cache that starts with a known version, or with "".
func NewVersionCache(known string) *VersionCache { return &VersionCache{version: known} }

// CachedVersion is [Session.Version], but runs the tool only if the version is not known yet.
func (s Session) CachedVersion(ctx context.Context) (string, error) {
	if s.version.version == "" {
		version, err := s.Version(ctx)
		if err != nil {
			return "", err
		}
		s.version.version = version
	}
	return s.version.version, nil
}

// KnownVersion returns the tool's version if it was given or [Session.CachedVersion] has asked for it, and otherwise "".
func (s Session) KnownVersion() string { return s.version.version }
