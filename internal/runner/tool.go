package runner

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/toolchain"
	"github.com/assize-iac/assize/internal/toolchain/selection"
)

// toolSelection records how a stack's tool was selected.
type toolSelection struct {
	choice   selection.Choice
	planned  api.Tool // of the saved plan that is about to be applied
	backend  *selection.State
	unlocked bool // the stack had no lock file
}

// ResolveTool finds the tool of the stack, and compiles a specification.
func (s *Stack) ResolveTool(ctx context.Context) error {
	if err := s.FindTool(ctx); err != nil || !s.Specified() {
		return err
	}
	return s.generateConfiguration(ctx)
}

// ResolvePlannedTool is [Stack.ResolveTool] for an apply. It prefers the tool and the
// version that made the plan, unless a setting rules them out.
func (s *Stack) ResolvePlannedTool(ctx context.Context, planned api.Tool) error {
	s.tool.planned = planned
	return s.ResolveTool(ctx)
}

// SelectTool returns the tool and versions that the stack asks for. It runs nothing.
func (s *Stack) SelectTool() (selection.Choice, error) {
	in := selection.Input{Tool: s.toolSetting(s.settings.Tool, "ASSIZE_TOOL", "the tool setting"), Version: s.toolSetting(s.settings.ToolVersion, "ASSIZE_TOOL_VERSION", "tool_version")}
	top := s.checkoutRoot() // version files above it are personal, and a pull request would not see them
	if dir, err := filepath.Rel(top, s.Dir()); err == nil {
		in.Files = selection.FS(os.DirFS(top))
		in.Dir = filepath.ToSlash(dir)
	}
	switch name := s.tool.planned.Name; {
	case in.Tool.Value != "":
	case name == selection.Tofu || name == selection.Terraform:
		in.Tool = selection.Claim{Value: name, Source: "the saved plan"}
	case s.unitTool().Value != "":
		in.Tool = s.unitTool()
	case s.tool.backend != nil:
		in.State = *s.tool.backend
	default:
		in.State = s.localState()
	}
	return selection.Select(in)
}

// ToolReason says why the stack's tool was selected, or "" if nothing asks for one.
func (s *Stack) ToolReason() string { return s.tool.choice.Explain(s.Session.Tool.Name) }

func (s *Stack) toolSetting(value, variable, key string) selection.Claim {
	if value == "" {
		return selection.Claim{}
	}
	if (tofu.Tool{Env: s.process}).Getenv(variable) != "" {
		key = variable
	}
	return selection.Claim{Value: value, Source: key}
}

// localState describes the state file in the stack's directory, if that is in use.
func (s *Stack) localState() selection.State {
	kind, config, _ := s.recordedBackend()
	name := "terraform.tfstate"
	if workspace, _ := s.Session.Workspace(); workspace != "default" {
		name = filepath.Join("terraform.tfstate.d", workspace, name)
	} else if path, ok := config["path"].(string); ok {
		name = path
	}
	if info, err := os.Stat(s.resolvePath(name)); err != nil || !info.Mode().IsRegular() || kind != "local" {
		return selection.State{}
	}
	f, err := os.Open(s.resolvePath(name))
	if err != nil {
		return selection.State{}
	}
	defer f.Close()
	contents, _ := state.Read(f) // the tool reports a damaged state
	return selection.State{Version: contents.Tool, Providers: selection.Providers(contents.Resources), Encrypted: contents.Encrypted}
}

// FindTool selects the stack's tool and finds or downloads its program.
func (s *Stack) FindTool(ctx context.Context) error {
	defer s.Session.Stopwatch.Start(diagnostic.Init)()
	if err := s.identifyUnitProgram(ctx); err != nil {
		return err
	}
	choice, err := s.SelectTool()
	if err != nil {
		return err
	}
	local := toolchain.Local{Env: s.Session.Tool.Env, Dir: s.Dir(), Digests: s.digests, Notify: func(text string) {
		if strings.HasPrefix(text, "Downloading ") {
			s.Session.Stopwatch.Switch(diagnostic.Download)
		}
		if s.Session.Err != nil {
			fmt.Fprintln(s.Session.Err, text)
		}
	}}
	tool, err := s.findUnitProgram(ctx, local, choice)
	if err != nil {
		return err
	}
	ok := tool.Path != ""
	if !ok {
		tool, ok = s.findPlannedTool(ctx, local, choice)
	}
	if !ok {
		if tool, err = local.Find(ctx, choice); err != nil {
			return err
		}
	}
	_, err = os.Lstat(s.resolvePath(disk.LockFileName))
	s.tool.choice = choice
	s.tool.unlocked = os.IsNotExist(err)
	s.Session.Tool = tool
	s.Session.Release = ""
	s.Session.Plugins = tool.PluginCache()
	s.maskSecrets()
	return nil
}

// findPlannedTool looks for the plan's exact version. Without it, the gate explains
// the difference.
func (s *Stack) findPlannedTool(ctx context.Context, local toolchain.Local, choice selection.Choice) (tofu.Tool, bool) {
	planned := s.tool.planned
	candidate := choice.Candidates[0]
	if planned.Name != candidate.Tool || !selection.IsExact(planned.Version) || !candidate.Allows(planned.Version) {
		return tofu.Tool{}, false
	}
	exact := selection.Requirement{Text: planned.Version, Source: "the saved plan", Kind: selection.FromVersionFile}
	candidate.Requirements = slices.Concat([]selection.Requirement{exact}, candidate.Requirements)
	choice.Candidates = []selection.Candidate{candidate}
	tool, err := local.Find(ctx, choice)
	return tool, err == nil
}

// followState checks the tool against a state that could be read only after init. If
// nothing else named a tool, it changes to the state's and reports true.
func (s *Stack) followState(ctx context.Context, snapshot tofu.Snapshot) (changed bool, err error) {
	written := selection.State{Providers: snapshot.Providers}
	conflict := s.tool.choice.CheckState(s.Session.Tool.Name, written)
	if conflict == nil {
		s.warnOfGuess(snapshot)
		return false, nil
	}
	s.forgetInit()
	if s.tool.unlocked { // the wrong tool's lock file would count as evidence
		_ = os.Remove(s.resolvePath(disk.LockFileName))
	}
	if s.tool.choice.Reason != "" || s.Specified() {
		return false, conflict
	}
	s.tool.backend = &written
	return true, s.FindTool(ctx)
}

// warnOfGuess warns if both tools are installed and nothing tells which wrote a backend's state.
// For a unit that is no guess: plain Terragrunt prefers OpenTofu too.
func (s *Stack) warnOfGuess(snapshot tofu.Snapshot) {
	if s.unit != nil {
		return
	}
	warning := s.tool.choice.StateWarning(s.Session.Tool.Name, selection.State{Providers: snapshot.Providers})
	kind, _, _ := s.recordedBackend()
	hasRemoteState := kind != "local" && snapshot.Lineage != ""
	if warning == "" || !hasRemoteState || s.Session.Tool.Name != selection.Tofu {
		return
	}
	if _, err := tofu.Find(selection.Terraform, s.Session.Tool.Getenv); err == nil {
		fmt.Fprintln(s.Session.Err, "Warning: "+warning)
	}
}
