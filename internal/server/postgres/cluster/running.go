package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/support/filelock"
)

// RunningURL returns the URL of a database in the cluster that another process runs in dir,
// or "" if there is none.
func RunningURL(dir, database string) string {
	status, err := os.ReadFile(filepath.Join(dir, "data", "postmaster.pid"))
	lines := strings.Split(string(status), "\n")
	if err != nil || len(lines) < 8 || !strings.HasPrefix(lines[7], "ready") {
		return ""
	}
	// postmaster.pid also survives a crash or a copy of the directory, so check the directory's lock, which does not.
	lock, err := os.Open(filepath.Join(dir, "lock"))
	if err != nil {
		return ""
	}
	defer lock.Close()
	if !errors.Is(filelock.TryLock(lock, filelock.Shared), filelock.ErrLocked) {
		return ""
	}
	return (&Cluster{sockets: lines[4]}).URL(database)
}
