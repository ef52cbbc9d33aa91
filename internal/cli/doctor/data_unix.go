//go:build unix

package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"syscall"

	"github.com/assize-iac/assize/internal/server/daemon"
)

// Data checks that the data directory and its entries are this user's to use. A command
// that was run as root can leave files there that the service cannot open.
func Data(context.Context) Result {
	host, _ := daemon.ReadHost() // the Sandbox check reports invalid host settings, so the error is ignored here
	info, err := os.Stat(host.Data)
	if errors.Is(err, fs.ErrNotExist) {
		return Result{Status: Skipped, Detail: host.Data + " does not exist yet"}
	}
	fix := fmt.Sprintf("run Assize as the service's user; if that is this one, run: chown -R %d %s", os.Geteuid(), host.Data)
	if err != nil {
		return FromError(Warning, err, fix)
	}
	if os.Geteuid() == 0 && info.Sys().(*syscall.Stat_t).Uid != 0 {
		return Result{Status: Warning, Detail: host.Data + " belongs to " + nameOwner(info) + ", who could not use the files that root creates", Fix: fix}
	}

	entries, _ := fs.Glob(os.DirFS(host.Data), "*") // cannot fail: the pattern is valid
	for _, name := range append(entries, ".") {
		path := filepath.Join(host.Data, name)
		if info, err := os.Stat(path); err == nil && name != "lost+found" && !canUse(path, info) {
			return Result{Status: Warning, Detail: "this user cannot use " + path + ", which belongs to " + nameOwner(info), Fix: fix}
		}
	}
	return Result{Status: OK, Detail: "this user can use " + host.Data + ", which belongs to " + nameOwner(info)}
}

// canUse reports whether this user can read a file, or change a directory.
func canUse(path string, info fs.FileInfo) bool {
	const read, all = 0o4, 0o7
	if info.IsDir() {
		return syscall.Access(path, all) == nil
	}
	return syscall.Access(path, read) == nil
}

func nameOwner(info fs.FileInfo) string {
	id := fmt.Sprint(info.Sys().(*syscall.Stat_t).Uid)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "user " + id
}
