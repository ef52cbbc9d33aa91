package runner

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
)

// A HookRun holds a hook's inputs besides the tool's environment.
type HookRun struct {
	RunID    string
	PlanJSON []byte // the tool's plan JSON, secrets in clear text; nil before planning
	PlanFile string // "" before planning
}

// Hook runs ROOT/.assize/hooks/NAME.sh, if it exists: name is pre-plan, post-plan, pre-apply or
// post-apply. It runs in the stack's directory, and its output goes to the tool's streams. A hook
// that fails is an error (docs/guides/configuration.md#hooks).
func (s *Stack) Hook(ctx context.Context, name string, h HookRun) error {
	if s.root == "" {
		return nil
	}
	script, err := s.hookScript(name)
	if script == "" || err != nil {
		return err
	}
	p, err := s.newPrivate()
	if err != nil {
		return err
	}
	defer p.Close()
	search, err := s.Session.Tool.OnPath(filepath.Join(p.Path, "bin"))
	if err != nil {
		return disk.WriteError(p.Path, err)
	}
	env := slices.Clone(s.Session.Tool.Env)
	env = append(env, search, "ASSIZE_RUN_ID="+h.RunID)
	env = append(env, s.revisionEnv(ctx)...)
	// A hook gets copies, so that it cannot change the evaluated plan.
	shown := ""
	planned := ""
	if h.PlanJSON != nil {
		shown = filepath.Join(p.Path, "plan.json")
		if err := os.WriteFile(shown, h.PlanJSON, 0o600); err != nil {
			return disk.WriteError(shown, err)
		}
	}
	if h.PlanFile != "" {
		planned = filepath.Join(p.Path, "plan.tfplan")
		if _, err := hashing.CopyFile(h.PlanFile, planned); err != nil {
			return err
		}
	}
	env = append(env, "ASSIZE_PLAN_JSON="+shown, "ASSIZE_PLAN_FILE="+planned)
	variables := filepath.Join(p.Path, "env")
	section := filepath.Join(p.Path, "comment")
	env = append(env, "ASSIZE_ENV="+variables, "ASSIZE_COMMENT="+section)
	s.reportStep("running the hook " + name)
	session := s.Session
	if s.unit != nil {
		session.Dir = s.unit.dir
	}
	readable := s.readableByHook(name, h.PlanJSON)
	session.Secrets = s.Secrets().With(readable).ForLog()
	err = session.Hook(ctx, name, script, env)
	// The variables come first, and also after a failure: the section may quote a secret one.
	errVariables := s.setHookVariables(name, variables)
	errSection := s.recordSection(name, section)
	if err != nil || disk.Exists(section) {
		if h.PlanJSON == nil && name != "post-apply" {
			readable = readable.With(s.stateSecrets(ctx))
		}
		s.redactHookText(name, readable)
	}
	return cmp.Or(err, errVariables, errSection)
}

// PostApply runs the post-apply hook, and fails if that or a unit's after hook has. Its error must
// not read as that of the apply.
func (s *Stack) PostApply(ctx context.Context, runID string, v *Saved, planJSON []byte) error {
	if err := s.releaseRenamed(ctx, v); err != nil {
		return err
	}
	unitErr := s.lateHookError(diagnostic.AppliedBut, "fix the hook, then plan and apply again: a unit's hooks also run without changes")
	// The apply succeeded, so the hook runs even if the unit's hook failed.
	hookErr := s.runPostApply(ctx, HookRun{RunID: runID, PlanJSON: planJSON, PlanFile: v.copy})
	if err := cmp.Or(unitErr, hookErr); err != nil {
		return &run.AfterApplyError{Err: err}
	}
	return nil
}

func (s *Stack) runPostApply(ctx context.Context, h HookRun) error {
	err := s.Hook(ctx, "post-apply", h)
	if err == nil {
		return nil
	}
	dir := s.Dir()
	if s.unit != nil {
		dir = s.unit.dir
	}
	script := filepath.Join(s.root, disk.PrivateName, "hooks", "post-apply.sh")
	if relative, err := filepath.Rel(dir, script); err == nil {
		script = filepath.ToSlash(relative)
	}
	hint := "the hook runs again only after the next apply; to repeat it now, without the plan's files, run this in the stack's directory, with the stack's environment: " +
		"ASSIZE_RUN_ID=" + h.RunID + " ASSIZE_ENV=/dev/null ASSIZE_COMMENT=/dev/null " + script
	return problem.New(problem.Code(err), diagnostic.AppliedBut+"%w", err).WithHint("%s", strings.TrimPrefix(problem.Hint(err)+"; "+hint, "; "))
}

// HookWarnings names the files that look like a hook which does not exist. Any other may be a helper.
func (s *Stack) HookWarnings() (warnings []string) {
	if s.root == "" {
		return nil
	}
	separators := strings.NewReplacer("-", "", "_", "", ".", "", " ", "")
	entries, _ := os.ReadDir(filepath.Join(s.root, disk.PrivateName, "hooks")) // [Stack.Hook] reports an unreadable hook
	for _, e := range entries {
		name := strings.ToLower(e.Name())
		for _, hook := range []string{"pre-plan", "post-plan", "pre-apply", "post-apply"} {
			stem := strings.TrimSuffix(strings.TrimSuffix(name, ".sh"), ".bash")
			if separators.Replace(stem) == separators.Replace(hook) && !e.IsDir() && !s.HasHook(hook) {
				warnings = append(warnings, disk.PrivateName+"/hooks/"+e.Name()+" does not run as a hook; rename it to "+hook+".sh")
			}
		}
	}
	return warnings
}

// hookScript returns the hook's script, or "". A link must stay within the root.
func (s *Stack) hookScript(name string) (string, error) {
	path := filepath.Join(s.root, disk.PrivateName, "hooks", name+".sh")
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", disk.ReadError(path, err)
	}
	root, err := filepath.EvalSymlinks(s.root)
	if err != nil {
		return "", disk.ReadError(s.root, err)
	}
	if rel, err := filepath.Rel(root, real); err != nil || !filepath.IsLocal(rel) {
		return "", problem.New(api.Invalid, "the hook %s is a symbolic link to a file outside %s", path, s.root).WithHint("replace the link with the script")
	}
	info, err := os.Stat(real)
	if err != nil {
		return "", disk.ReadError(path, err)
	}
	if !info.Mode().IsRegular() {
		return "", problem.New(api.Invalid, "the hook %s is not a regular file", path).WithHint("remove it, or put a script there")
	}
	if info.Mode().Perm()&0o111 == 0 && runtime.GOOS != "windows" {
		return "", problem.New(api.Invalid, "the hook %s cannot be executed", path).WithHint("chmod +x %s", path)
	}
	return real, nil
}
