package cluster

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	osuser "os/user"
	"path/filepath"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A user is the account that Postgres runs as: the current user, unless that is root, which
// Postgres refuses. The account needs a name on this machine.
type user struct {
	other    bool
	uid, gid int
}

// databaseAccount returns the account to run as. Under root, that is "postgres" if it exists, else "nobody".
func databaseAccount() (user, error) {
	if os.Geteuid() != 0 {
		return user{}, nil
	}
	for _, name := range []string{"postgres", "nobody"} {
		known, err := osuser.Lookup(name)
		if err != nil {
			continue
		}
		uid, errUID := strconv.Atoi(known.Uid)
		gid, errGID := strconv.Atoi(known.Gid)
		if errUID == nil && errGID == nil && uid != 0 {
			return user{other: true, uid: uid, gid: gid}, nil
		}
	}
	return user{}, problem.New(api.Unavailable, "Postgres cannot run as root, and neither the postgres nor the nobody account exists").
		WithHint("run as another user, or set DATABASE_URL to an existing database")
}

// newCommand returns a command that runs as u and does not inherit our environment.
func (u user) newCommand(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = "/"
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C.UTF-8", "TZ=UTC"}
	u.impersonate(cmd)
	return cmd
}

// chown makes u the owner of a file or directory.
func (u user) chown(path string) error {
	if !u.other {
		return nil
	}
	return os.Lchown(path, u.uid, u.gid)
}

// mkdir creates a private directory owned by u, who must be able to traverse its parents.
func (u user) mkdir(dir string) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o711); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := u.chown(dir); err != nil {
		return err
	}
	if err := u.newCommand(context.Background(), "/bin/sh", "-c", `cd "$1"`, "sh", dir).Run(); err != nil {
		return problem.New(api.Invalid, "the Postgres system user cannot access %s", dir).
			WithHint("choose a directory whose parents are accessible to non-root users")
	}
	return nil
}

// tempDir avoids a TMPDIR that would exceed the 107-byte limit on socket paths.
func tempDir() string {
	if dir := os.TempDir(); len(dir) <= 64 {
		return dir
	}
	return "/tmp"
}

// makeTemp creates a temporary directory owned by u.
func (u user) makeTemp(prefix string) (string, error) {
	dir, err := os.MkdirTemp(tempDir(), prefix)
	if err != nil {
		return "", err
	}
	return dir, u.mkdir(dir)
}

// openAppend opens a file owned by u for appending.
func (u user) openAppend(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	if err := u.chown(path); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// ownTree recursively changes a directory's owner to u.
func (u user) ownTree(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return u.chown(path)
	})
}
