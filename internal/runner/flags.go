package runner

import (
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu"
)

// Arguments returns the flags as command-line arguments, the form in which a warrant stores them.
func Arguments(f plan.Flags) []string {
	args := []string{}
	if f.Destroy {
		args = append(args, "-destroy")
	}
	if f.RefreshOnly {
		args = append(args, "-refresh-only")
	}
	for _, address := range f.Targets {
		args = append(args, "-target="+address)
	}
	for _, address := range f.Exclude {
		args = append(args, "-exclude="+address)
	}
	if f.MinimalRefresh {
		args = append(args, tofu.MinimalRefresh)
	}
	if f.SkipRefresh {
		args = append(args, "-refresh=false")
	}
	for _, address := range f.Replace {
		args = append(args, "-replace="+address)
	}
	return args
}

// FlagsOf parses a binding's flags. It rejects unknown ones, which might make the plan partial.
func FlagsOf(b api.Binding) (plan.Flags, error) {
	f := plan.Flags{Options: b.Options, Unrefreshed: b.Unrefreshed, Moves: b.Moves}
	for _, arg := range b.Flags {
		name, value, _ := strings.Cut(arg, "=")
		switch name {
		case "-destroy":
			f.Destroy = true
		case "-refresh-only":
			f.RefreshOnly = true
		case "-target":
			f.Targets = append(f.Targets, value)
		case "-exclude":
			f.Exclude = append(f.Exclude, value)
		case "-refresh":
			f.SkipRefresh = value == "false"
		case tofu.MinimalRefresh:
			f.MinimalRefresh = true
		case "-replace":
			f.Replace = append(f.Replace, value)
		default:
			return plan.Flags{}, problem.New(api.Stale, "the warrant names a flag that this version does not know: %s", name).
				WithAction(problem.Plan.Action())
		}
	}
	return f, nil
}

// reserved lists names that a saved plan may not have, because the tools or warrants use them.
var reserved = []string{"*.warrant.json", ".gitignore", "*.tf", "*.tofu", "*.tf.json", "*.tofu.json", "*.tfvars", "*.tfvars.json", "*.tfstate", "*.tfstate.*", disk.LockFileName}

// checkSavable rejects an unusable destination before the plan is created.
func (s *Stack) checkSavable(file string) error {
	if file == "" {
		return nil
	}
	if strings.HasPrefix(file, "-") {
		return problem.New(api.Invalid, "--out %s looks like a flag", file).WithHint("write ./%s", file)
	}
	plan, _ := s.Files(file)
	name := strings.ToLower(filepath.Base(plan)) // some file systems make no difference
	for _, pattern := range reserved {
		if ok, _ := path.Match(pattern, name); ok {
			return problem.New(api.Invalid, "--out %s: a plan cannot have the name of a %s file", file, strings.TrimPrefix(pattern, "*")).
				WithHint("such as --out review.tfplan")
		}
	}
	dir := filepath.Dir(plan)
	if dir == s.homeDir() || dir == s.PrivateDir() { // created on demand
		return nil
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return problem.New(api.NotFound, "--out %s: there is no directory %s", file, dir).WithHint("create it first")
	}
	return nil
}
