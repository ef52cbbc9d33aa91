package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// superuser is the only role of a new cluster.
const superuser = "postgres"

// initdbOptions apply to every new cluster. Socket connections are trusted because no other user
// can enter the socket's directory. Text is compared bytewise, so that indexes do not depend on the
// machine's C library.
var initdbOptions = []string{"-U", superuser, "-A", "trust", "-E", "UTF8", "--locale=C.UTF-8"}

// ensureCluster creates a Postgres cluster's files in the directory data, unless they exist.
func ensureCluster(ctx context.Context, programs Programs, as user, data string) error {
	have, err := os.ReadFile(filepath.Join(data, "PG_VERSION"))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return runInitdb(ctx, programs, as, data)
	case err != nil:
		return err
	}
	if major := strings.TrimSpace(string(have)); major != strconv.Itoa(programs.major) {
		return problem.New(api.Conflict, "the database in %s was created by PostgreSQL %s, but %s is installed", data, major, programs.version).
			WithHint("set ASSIZE_POSTGRES_BIN to the bin directory of PostgreSQL %s, or migrate the data with its pg_dumpall", major)
	}
	return nil
}

// runInitdb creates the files next to data and then renames them into place, because a partly
// initialised data directory looks corrupt.
func runInitdb(ctx context.Context, programs Programs, as user, data string, options ...string) error {
	staging := data + ".new"
	if err := os.RemoveAll(staging); err != nil {
		return err
	}
	cmd := as.newCommand(ctx, programs.pathOf("initdb"), append(append([]string{"-D", staging}, initdbOptions...), options...)...)
	if err := runProgram(cmd); err != nil {
		return errors.Join(err, os.RemoveAll(staging))
	}
	return os.Rename(staging, data)
}

// copyTemplate creates a scratch cluster by copying a template created once for these programs, which
// avoids the seconds that initdb takes.
func copyTemplate(ctx context.Context, programs Programs, as user, data string) error {
	// Small WAL segments keep the template small.
	options := []string{"-N", "--wal-segsize=1"}
	cache, err := os.UserCacheDir()
	if err != nil {
		return runInitdb(ctx, programs, as, data, options...)
	}
	key := sha256.Sum256([]byte(strings.Join(append(append([]string{programs.dir, programs.version}, initdbOptions...), options...), "\n")))
	template := filepath.Join(cache, "assize", "clusters", fmt.Sprintf("%x", key[:12]))
	if _, err := os.Stat(filepath.Join(template, "PG_VERSION")); err != nil {
		if err := makeTemplate(ctx, programs, as, template, options); err != nil {
			return err
		}
	}
	if err := os.CopyFS(data, os.DirFS(template)); err != nil {
		return err
	}
	return errors.Join(os.Chmod(data, 0o700), as.ownTree(data))
}

// makeTemplate runs initdb in a directory that the user can write, and moves the result into place.
// The second of two concurrent calls finds it already there.
func makeTemplate(ctx context.Context, programs Programs, as user, template string, options []string) error {
	work, err := as.makeTemp("assize-initdb-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := runInitdb(ctx, programs, as, filepath.Join(work, "data"), options...); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(template), 0o700); err != nil {
		return err
	}
	staging, err := os.MkdirTemp(filepath.Dir(template), ".new-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staging)
	if err := os.CopyFS(staging, os.DirFS(filepath.Join(work, "data"))); err != nil {
		return err
	}
	if err := os.Rename(staging, template); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}
