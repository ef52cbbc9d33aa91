package checkrun

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// checkovWrapper runs checkov so that findings never set its exit code. The SARIF report omits the files that
// checkov cannot parse, and with CKV_PARSE_ERROR_FAIL, exit code 1 then means only that there are such files.
// The option --hard-fail-on NO_RULE matches no rule, and overrides the same option in a configuration file.
const checkovWrapper = `previous=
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

// addUnscanned adds a result for each .tofu file, which tflint and checkov skip without a message.
func (c Check) addUnscanned(report check.Report, root *os.Root) check.Report {
	dirs := map[string]string{"": path.Clean(c.Dir)}
	switch {
	case strings.HasPrefix(report.Tool, "tflint"):
	case report.Tool != "Checkov" || strings.Contains(c.Command, "ASSIZE_PLAN_JSON"):
		return report
	default: // checkov also scans the modules that the stack calls
		if p, err := plan.Decode(c.PlanJSON); err == nil {
			dirs = check.ModuleDirs(p, dirs[""])
		}
	}
	if slices.ContainsFunc(report.Results, func(r check.Result) bool { return r.Located && tfconfig.IsTofuOnly(r.File) }) { // this version of the scanner reads OpenTofu's own files
		return report
	}
	for _, dir := range slices.Compact(slices.Sorted(maps.Values(dirs))) {
		entries, _ := fs.ReadDir(root.FS(), dir) // a module outside the root cannot be read, and is skipped
		for _, entry := range entries {
			if tfconfig.IsTofuOnly(entry.Name()) {
				report.Results = append(report.Results, check.Result{Rule: "not-scanned", Level: api.Deny, File: path.Join(dir, entry.Name()), Located: true,
					Message: "the scanner does not read .tofu files; rename the file to .tf, scan the plan's JSON, or add an exception"})
			}
		}
	}
	return report
}
