package checkrun

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/tofu"
)

// A shell is the program that runs a check's command.
type shell struct {
	path   string
	isBash bool
	// isCurrent is true for bash 4.4 or later, which reports every missing program and stops at every
	// failure. Apple ships bash 3.2, so on macOS a newer bash is usually found only through PATH.
	isCurrent bool
}

// findShell returns the first bash of version 4.4 or later, or else an older bash, or else /bin/sh.
func findShell(ctx context.Context, searchPath string) shell {
	dirs := append([]string{"/bin"}, filepath.SplitList(searchPath)...)
	return chooseShell(ctx, append(dirs, "/opt/homebrew/bin", "/usr/local/bin"))
}

func chooseShell(ctx context.Context, dirs []string) shell {
	fallback := shell{path: "/bin/sh"}
	for _, dir := range dirs {
		path := filepath.Join(dir, "bash")
		if _, err := os.Stat(path); err != nil || !filepath.IsAbs(dir) {
			continue
		}
		if isCurrentBash(ctx, path) {
			return shell{path: path, isBash: true, isCurrent: true}
		}
		if !fallback.isBash {
			fallback = shell{path: path, isBash: true}
		}
	}
	return fallback
}

func isCurrentBash(ctx context.Context, path string) bool {
	const versionTest = `(( BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1] >= 404 ))`
	session := tofu.NewSession(tofu.Config{Dir: filepath.Dir(path), Console: tofu.Console{Out: io.Discard, Err: io.Discard, Grace: checkGrace}})
	return session.RunProgram(ctx, "bash", path, []string{"--norc", "-c", versionTest}, []string{}) == nil
}
