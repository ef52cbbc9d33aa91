package daemon

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/problem"
)

// secureKeys refuses a backup whose keys would be lost with the data directory, unless m.CopyKey says where to copy
// them. Keys that the operator supplies are the operator's to keep.
func (m Maintenance) secureKeys(ctx context.Context, keys *artifact.Ring, backup string) error {
	if m.Settings.ArtifactKey != "" || m.Settings.ArtifactKeyFile != "" {
		if m.CopyKey != "" {
			return problem.New(api.Invalid, "--copy-key copies only the key that a server generates, but this server is given its keys").
				WithHint("omit --copy-key, and keep those keys apart from the backup")
		}
		return nil
	}

	original, record := filepath.Join(m.Settings.Data, fileArtifactKey), filepath.Join(m.Settings.Data, fileCopiedKeys)
	if m.CopyKey == "" {
		copied, _ := os.ReadFile(record) // without a readable record, no key counts as copied
		if containsAll(strings.Fields(string(copied)), keys.IDs()) {
			return nil
		}
		return problem.New(api.Refused, "the backup could not be restored without the key in %s, which has no known copy", original).
			WithHint("add --copy-key FILE once, and keep that file apart from this machine and from the backups")
	}

	if isInside(m.CopyKey, m.Settings.Data) || isInside(m.CopyKey, backup) || inBucket(m.CopyKey) {
		return problem.New(api.Invalid, "invalid --copy-key %s: must be a file outside the data directory and the backup", m.CopyKey).
			WithHint("use another disk, or move the file to a password manager afterwards")
	}
	if err := copyKeyFile(ctx, original, m.CopyKey, keys); err != nil {
		return err
	}
	return atomicfile.Write(record, 0o600, []byte(strings.Join(keys.IDs(), "\n")+"\n"))
}

// copyKeyFile copies a key file, unless the target has its keys already. It never overwrites the target, which may hold
// the only key of an earlier backup.
func copyKeyFile(ctx context.Context, original, target string, keys *artifact.Ring) error {
	if _, err := os.Lstat(target); !errors.Is(err, fs.ErrNotExist) {
		if held, err := ReadKeys(ctx, target); err == nil && containsAll(held.IDs(), keys.IDs()) {
			return nil
		}
		return problem.New(api.Refused, "%s exists, and does not hold the server's keys", target).
			WithHint("give --copy-key a new file; earlier backups may need this one")
	}
	text, err := os.ReadFile(original)
	if err == nil {
		err = atomicfile.Write(target, 0o600, text)
	}
	if err != nil {
		return problem.New(api.Invalid, "cannot copy the key: %w", err).WithHint("give --copy-key a file in a writable directory")
	}
	return nil
}

func containsAll(have, want []string) bool {
	return !slices.ContainsFunc(want, func(id string) bool { return !slices.Contains(have, id) })
}
