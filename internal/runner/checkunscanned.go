package runner

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan"
)

// checkovWrapper runs checkov so that results never set its exit code. Its SARIF omits the files
// that it cannot parse, and with CKV_PARSE_ERROR_FAIL, code 1 then stands for those alone.
// The --hard-fail-on that matches no rule replaces that of a configuration file.
const checkovWrapper = `#!/bin/sh
wrapper=${0%/*} previous=
for argument do
	shift
	case $previous/$argument in
	--hard-fail-on/* | */--hard-fail-on | */--hard-fail-on=*) ;;
	*) set -- "$@" "$argument" ;;
	esac
	previous=$argument
done
CKV_PARSE_ERROR_FAIL=true PROGRAM --soft-fail --hard-fail-on NO_RULE "$@"
code=$?
[ $code != 1 ] || : >"$wrapper/../` + unparsedFile + `"
exit $code
`

// wrapCheckov returns a PATH entry under which checkov, if it is installed, is [checkovWrapper].
func wrapCheckov(scratch, search string) (string, error) {
	dirs := strings.TrimPrefix(search, "PATH=")
	for _, dir := range filepath.SplitList(dirs) {
		program := filepath.Join(dir, "checkov")
		if info, err := os.Stat(program); err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
			continue
		}
		wrappers := filepath.Join(scratch, "wrappers")
		if err := os.MkdirAll(wrappers, 0o700); err != nil {
			return "", err
		}
		script := strings.Replace(checkovWrapper, "PROGRAM", "'"+strings.ReplaceAll(program, "'", `'\''`)+"'", 1)
		return "PATH=" + wrappers + string(filepath.ListSeparator) + dirs, os.WriteFile(filepath.Join(wrappers, "checkov"), []byte(script), 0o700)
	}
	return search, nil
}

// addUnscanned adds a result for each .tofu file, which tflint and checkov skip without a message.
func (c CheckRun) addUnscanned(report check.Report, root *os.Root) check.Report {
	dirs := map[string]string{"": path.Clean(c.Dir)}
	switch {
	case strings.HasPrefix(report.Tool, "tflint"):
	case report.Tool != "Checkov" || strings.Contains(c.Command, "ASSIZE_PLAN_JSON"):
		return report
	default: // checkov follows module calls
		if p, err := plan.Decode(c.PlanJSON); err == nil {
			dirs = check.ModuleDirs(p, dirs[""])
		}
	}
	isTofu := func(name string) bool { return path.Ext(strings.TrimSuffix(name, ".json")) == ".tofu" }
	if slices.ContainsFunc(report.Results, func(r check.Result) bool { return r.Located && isTofu(r.File) }) { // this version reads them
		return report
	}
	for _, dir := range slices.Compact(slices.Sorted(maps.Values(dirs))) {
		entries, _ := fs.ReadDir(root.FS(), dir) // a module may lie outside the root
		for _, entry := range entries {
			if isTofu(entry.Name()) {
				report.Results = append(report.Results, check.Result{Rule: "not-scanned", Level: api.Deny, File: path.Join(dir, entry.Name()), Located: true,
					Message: "the scanner does not read .tofu files; rename the file to .tf, scan the plan's JSON, or add an exception"})
			}
		}
	}
	return report
}
