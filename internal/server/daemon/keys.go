package daemon

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/kms"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ParseKeys parses key entries, and decrypts those protected by KMS.
func ParseKeys(ctx context.Context, text string) (*artifact.Ring, error) {
	entries := artifact.KeyEntries(text)
	for i, entry := range entries {
		if !strings.HasPrefix(entry, kms.Prefix) {
			continue
		}
		key, err := kms.Decrypt(ctx, entry)
		if err != nil {
			return nil, err
		}
		entries[i] = artifact.FormatKey(key)
	}
	return artifact.ParseRing(strings.Join(entries, " "))
}

// ReadKeys is ParseKeys for a key file.
func ReadKeys(ctx context.Context, path string) (*artifact.Ring, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read the key file: %w", err).
			WithHint("existing data needs its original key file, so pass that with --artifact-key-file; for a new server, run: assize server keygen")
	}
	return ParseKeys(ctx, string(text))
}

// loadKeys loads the configured keys.
func (s *Settings) loadKeys(ctx context.Context) (*artifact.Ring, error) {
	if s.ArtifactKey != "" {
		return ParseKeys(ctx, s.ArtifactKey)
	}
	return ReadKeys(ctx, cmp.Or(s.ArtifactKeyFile, filepath.Join(s.Data, fileArtifactKey)))
}

// ensureKey creates the default key file if no key is configured. It refuses if artifacts
// exist, because a new key would hide that theirs was lost.
func (s *Settings) ensureKey() error {
	path := filepath.Join(s.Data, fileArtifactKey)
	if _, err := os.Stat(path); s.ArtifactKey != "" || s.ArtifactKeyFile != "" || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if kept, err := os.ReadDir(filepath.Join(s.Data, dirArtifacts)); err == nil && len(kept) > 0 {
		return problem.New(api.Invalid, "found artifacts in %s, but the key file is missing: %s", filepath.Join(s.Data, dirArtifacts), path).
			WithHint("restore the key file from a backup; artifacts cannot be decrypted without it")
	}
	return atomicfile.Write(path, 0o600, []byte("# No state can be decrypted without this key. Back it up separately (docs/operations/artifacts.md).\n"+artifact.NewKey()+"\n"))
}
