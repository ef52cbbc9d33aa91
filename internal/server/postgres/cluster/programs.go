package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// MinMajorVersion is the oldest supported PostgreSQL, because the schema uses NULLS NOT DISTINCT
// (docs/operations/database.md#private-postgres).
const MinMajorVersion = 15

// Programs are the binaries of one PostgreSQL installation.
type Programs struct {
	dir     string // with initdb and postgres
	version string // output of postgres --version
	major   int
}

// Find returns the first PostgreSQL installation that is recent enough. It searches
// ASSIZE_POSTGRES_BIN, PATH, system packages (newest first), the postgres directory next to this
// executable, and the directories in also. An unusable ASSIZE_POSTGRES_BIN is an error, with no
// fallback (docs/operations/database.md#private-postgres).
func Find(also ...string) (Programs, error) {
	if runtime.GOOS != "linux" {
		return Programs{}, problem.New(api.Unavailable, "the built-in database needs Linux").WithHint("run the server on Linux, or set DATABASE_URL")
	}
	if dir := os.Getenv("ASSIZE_POSTGRES_BIN"); dir != "" {
		programs, ok := programsIn(dir)
		if !ok {
			return Programs{}, problem.New(api.Invalid, "invalid ASSIZE_POSTGRES_BIN %s: must contain initdb and postgres, version %d or later", dir, MinMajorVersion).
				WithHint("use a PostgreSQL bin directory, such as /usr/lib/postgresql/17/bin")
		}
		return programs, nil
	}
	var dirs []string
	if path, err := exec.LookPath("postgres"); err == nil {
		dirs = append(dirs, filepath.Dir(path))
	}
	dirs = append(dirs, installedBinDirs("/")...)
	// tools/build links a PostgreSQL installation next to the executable.
	if program, err := os.Executable(); err == nil {
		dirs = append(dirs, filepath.Join(filepath.Dir(program), "postgres"))
	}
	for _, dir := range append(dirs, also...) {
		if programs, ok := programsIn(dir); ok {
			return programs, nil
		}
	}
	return Programs{}, problem.New(api.Unavailable, "no PostgreSQL of version %d or later was found", MinMajorVersion).
		WithHint("install it (apt-get install postgresql, dnf module install postgresql:16/server on RHEL 9, or dnf install postgresql-server), set ASSIZE_POSTGRES_BIN to the directory of its initdb, or set DATABASE_URL")
}

// installedBinDirs returns the bin directories of system packages below root, newest first. Packages
// that install into /usr/bin are found on PATH.
func installedBinDirs(root string) (dirs []string) {
	for _, pattern := range []string{
		"usr/lib/postgresql/*/bin",     // Debian, Ubuntu
		"usr/pgsql-*/bin",              // the PostgreSQL project's RPMs
		"usr/lib/postgresql[0-9]*/bin", // SUSE
		"usr/libexec/postgresql[0-9]*", // Alpine
		"usr/local/pgsql/bin",          // built from source
	} {
		found, _ := filepath.Glob(filepath.Join(root, pattern))
		dirs = append(dirs, found...)
	}
	major := func(dir string) int {
		// a directory without a version number sorts last
		n, _ := strconv.Atoi(strings.TrimFunc(dir[len(root):], func(r rune) bool { return r < '0' || r > '9' }))
		return n
	}
	slices.SortStableFunc(dirs, func(a, b string) int { return major(b) - major(a) })
	return dirs
}

var versionNumber = lazy.Regexp(`^postgres \(PostgreSQL\) (\d+)\S*`)

// programsIn returns the PostgreSQL installation in dir. It resolves symlinks, because the binaries
// locate their files relative to their real path.
func programsIn(dir string) (Programs, bool) {
	real, err := filepath.EvalSymlinks(filepath.Join(dir, "postgres"))
	if err != nil {
		return Programs{}, false
	}
	p := Programs{dir: filepath.Dir(real)}
	if _, err := exec.LookPath(p.pathOf("initdb")); err != nil {
		return Programs{}, false
	}
	output, err := exec.Command(p.pathOf("postgres"), "--version").Output()
	found := versionNumber().FindSubmatch(output)
	if err != nil || found == nil {
		return Programs{}, false
	}
	p.version = strings.TrimSpace(string(output))
	p.major, err = strconv.Atoi(string(found[1]))
	return p, err == nil && p.major >= MinMajorVersion
}

func (p Programs) pathOf(name string) string { return filepath.Join(p.dir, name) }

// Version returns the version string, such as "postgres (PostgreSQL) 17.5".
func (p Programs) Version() string { return p.version }
