package checkrun

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// scannerWrappers holds, by scanner, the end of the shell script that replaces the scanner
// on a check's PATH. Each script begins with [wrapperStart].
var scannerWrappers = map[string]string{"checkov": checkovWrapper, "tflint": tflintWrapper, "trivy": plainWrapper, "tfsec": plainWrapper}

const (
	// wrapperStart begins each scanner's wrapper script. It records the directory of the scan,
	// because a report's paths are relative to that directory. It also removes the wrappers from
	// PATH, so that a version manager's shim does not call the wrapper again.
	wrapperStart = `#!/bin/sh
wrapper=${0%/*}
PATH=${PATH#"$wrapper":}
case $1 in --init | --version | -v) ;; *) pwd -P >>"$0.dirs" ;; esac
`
	plainWrapper = `exec PROGRAM "$@"
`
	wrappersDir = "wrappers"
)

// changesDirectory matches a script that may start a program in another directory.
var changesDirectory = lazy.Regexp(`(^|[^\w./-])(cd|pushd|-execdir|--directory|--workdir|terragrunt)\s|\bchdir\(|\bcwd\b|\b(make|env)\s[^\n;|&]*(-C|--chdir)`)

// wrapScanners writes a script from [scannerWrappers] for each installed scanner, and
// returns a PATH entry that finds these scripts first.
func wrapScanners(scratch, search string, format check.Format) (string, error) {
	dirs := strings.TrimPrefix(search, "PATH=")
	wrappers := filepath.Join(scratch, wrappersDir)
	if err := os.MkdirAll(wrappers, 0o700); err != nil {
		return "", err
	}
	for name, end := range scannerWrappers {
		if format != check.SARIF && end != tflintWrapper { // only tflint is wrapped if the report is not SARIF
			continue
		}
		for _, dir := range filepath.SplitList(dirs) {
			program := filepath.Join(dir, name)
			if info, err := os.Stat(program); err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
				continue
			}
			script := wrapperStart + strings.Replace(end, "PROGRAM", "'"+strings.ReplaceAll(program, "'", `'\''`)+"'", 1)
			if err := os.WriteFile(filepath.Join(wrappers, name), []byte(script), 0o700); err != nil {
				return "", err
			}
			break
		}
	}
	return "PATH=" + wrappers + string(filepath.ListSeparator) + dirs, nil
}

// readOrigin returns the directories in which the scanners of a finished command have started.
func (c Check) readOrigin(scratch string) check.Origin {
	origin := check.Origin{Dirs: map[string][]string{}, ChangesDir: changesDirectory().MatchString(c.Command)}
	for _, f := range c.Files {
		origin.ChangesDir = origin.ChangesDir || changesDirectory().Match(f.Data)
	}
	// If a path cannot be resolved, no recorded directory counts as inside the root.
	given, _ := filepath.Abs(c.Root)
	root, _ := filepath.EvalSymlinks(given)
	stack, _ := filepath.EvalSymlinks(filepath.Join(given, filepath.FromSlash(c.Dir)))
	origin.Roots = []string{filepath.ToSlash(given), filepath.ToSlash(root)}
	for name := range scannerWrappers {
		recorded, _ := disk.ReadRegular(filepath.Join(scratch, wrappersDir, name+".dirs")) // absent if the scanner did not run
		for line := range strings.Lines(string(recorded)) {
			started := strings.TrimSuffix(line, "\n")
			dir, err := filepath.Rel(root, started)
			if started == stack {
				dir = c.Dir
			} else if err != nil || !filepath.IsLocal(dir) {
				dir = ""
			}
			origin.Dirs[name] = append(origin.Dirs[name], filepath.ToSlash(dir))
		}
	}
	return origin
}
