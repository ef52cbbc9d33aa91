package cli

import (
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// refuseOnWindows disables the commands that host runs or open a server's data directory.
func refuseOnWindows(root *cobra.Command) {
	if runtime.GOOS != "windows" {
		return
	}
	for _, name := range []string{"agent", "server", "server admin-token", "server backup", "server restore", "server rotate", "server verify"} {
		if cmd, rest, err := root.Find(strings.Fields(name)); err == nil && len(rest) == 0 {
			cmd.RunE = func(*cobra.Command, []string) error {
				return problem.New(api.Unavailable, "assize %s is not supported on Windows", name).WithHint("run it on Linux, or in WSL 2")
			}
		}
	}
}

// storedCase spells a slash-separated path below root as the file system stores it. Windows
// and macOS open Prod for prod, but the globs that select policies would not match it.
func storedCase(root, name string) string {
	stored := "."
	for segment := range strings.SplitSeq(name, "/") {
		entries, _ := os.ReadDir(filepath.Join(root, stored))
		exact := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == segment })
		if i := slices.IndexFunc(entries, func(e os.DirEntry) bool { return strings.EqualFold(e.Name(), segment) }); !exact && i >= 0 {
			segment = entries[i].Name()
		}
		stored = path.Join(stored, segment)
	}
	return stored
}
