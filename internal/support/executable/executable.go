// Package executable opens and identifies the running program.
package executable

import (
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
)

// Route is the HTTP route from which the sandbox of a running attempt downloads the Assize program. A server replica whose
// program has another digest responds with 503.
const Route = "GET /runner/executable/{attempt}/{digest}"

// Open opens the running program.
func Open() (*os.File, error) {
	if runtime.GOOS == "linux" {
		return os.Open("/proc/self/exe") // an upgrade may have replaced the file
	}
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}

var digest = sync.OnceValues(func() (string, error) { return hashExecutable(math.MaxInt64) })

// Digest returns the program's SHA-256 in hexadecimal.
func Digest() (string, error) { return digest() }

// Build returns the commit that the program was built from. For a build without a clean checkout, it returns "dev-" and a
// fingerprint, or "" if the program is unreadable.
func Build() string { return build() }

var build = sync.OnceValue(readBuild)

func readBuild() string {
	settings := map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			settings[s.Key] = s.Value
		}
	}
	if commit := settings["vcs.revision"]; commit != "" && settings["vcs.modified"] == "false" {
		return commit
	}
	sum, err := hashExecutable(32 << 10) // the first 32 KiB include Go's build ID; a full hash would slow every runner
	if err != nil {
		return ""
	}
	return "dev-" + sum[:16]
}

func hashExecutable(limit int64) (string, error) {
	file, err := Open()
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, io.LimitReader(file, limit))
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}
