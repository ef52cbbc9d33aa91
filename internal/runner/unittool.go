package runner

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/toolchain"
	"github.com/assize-iac/assize/internal/toolchain/selection"
)

// unitProgram returns the program that plain Terragrunt is told to run, if any.
func (s *Stack) unitProgram() selection.Claim {
	if s.unit == nil {
		return selection.Claim{}
	}
	for _, variable := range []string{"TG_TF_PATH", "TERRAGRUNT_TFPATH"} {
		if program := s.Session.Tool.Getenv(variable); program != "" {
			return selection.Claim{Value: program, Source: variable}
		}
	}
	if u, err := s.Unit(); err == nil && u.Binary != "" {
		return selection.Claim{Value: u.Binary, Source: "terraform_binary"}
	}
	return selection.Claim{}
}

// unitTool returns the tool behind [Stack.unitProgram]. Until the program has run, the tool is
// inferred from its name.
func (s *Stack) unitTool() selection.Claim {
	claim := s.unitProgram()
	for _, tool := range []string{selection.Tofu, selection.Terraform} {
		if claim.Value != "" && strings.HasPrefix(cmp.Or(s.unit.named.Name, filepath.Base(claim.Value)), tool) {
			return selection.Claim{Value: tool, Source: claim.Source}
		}
	}
	return selection.Claim{}
}

// identifyUnitProgram finds the unit's program, unless that is just the name of a tool, and asks which tool it is.
func (s *Stack) identifyUnitProgram(ctx context.Context) error {
	claim := s.unitProgram()
	isToolName := claim.Value == selection.Tofu || claim.Value == selection.Terraform
	if claim.Value == "" || isToolName || s.unit.named.Path != "" {
		return nil
	}
	if strings.Contains(claim.Value, "/") && !filepath.IsAbs(claim.Value) {
		claim.Value = filepath.Join(s.unit.dir, claim.Value)
	}
	program, err := tofu.Find(selection.Tofu, func(string) string { return claim.Value })
	if err != nil {
		if s.Session.Tool.Getenv("ASSIZE_TOFU_BIN")+s.Session.Tool.Getenv("ASSIZE_TERRAFORM_BIN") != "" {
			return nil
		}
		return problem.New(api.NotFound, "%s names %s, which is not an executable file", claim.Source, claim.Value).
			WithHint("install it, or set ASSIZE_TOFU_BIN or ASSIZE_TERRAFORM_BIN to the program to run instead")
	}
	s.makeUnitDir()
	var text strings.Builder
	program.Env = s.Session.Tool.Env
	session := tofu.Session{Tool: program, Dir: s.unit.dir, Out: &text, Err: io.Discard, Plain: true}
	if err := session.RunProgram(ctx, claim.Value+" -version", program.Path, []string{"-version"}, append(slices.Clip(program.Environ()), "CHECKPOINT_DISABLE=1")); err != nil {
		return problem.New(api.Unavailable, "cannot use the program that %s names: %w", claim.Source, err)
	}
	for _, program.Name = range []string{selection.Tofu, selection.Terraform} {
		if strings.Contains(text.String(), selection.Product(program.Name)+" v") {
			s.unit.named = program
			return nil
		}
	}
	return problem.New(api.Invalid, "%s names %s, which is neither OpenTofu nor Terraform", claim.Source, claim.Value).
		WithHint("a wrapper must pass -version on to the tool")
}

// findUnitProgram returns the unit's own program, or no tool if it has none or a setting overrides it.
func (s *Stack) findUnitProgram(ctx context.Context, local toolchain.Local, choice selection.Choice) (tofu.Tool, error) {
	if s.unit == nil || s.unit.named.Path == "" || s.unit.named.Name != choice.Tool() {
		return tofu.Tool{}, nil
	}
	variable := "ASSIZE_" + strings.ToUpper(choice.Tool()) + "_BIN"
	if s.Session.Tool.Getenv(variable) != "" {
		return tofu.Tool{}, nil
	}
	local.Env = append(slices.Clip(s.Session.Tool.Environ()), variable+"="+s.unit.named.Path)
	tool, err := local.Find(ctx, choice)
	if err != nil {
		return tofu.Tool{}, problem.New(problem.Code(err), "%s", err).WithHint("change that version, or %s", s.unitProgram().Source)
	}
	tool.Env = s.Session.Tool.Env
	return tool, nil
}

// overrideWarnings names the parts of a unit's configuration that do not take effect.
func (s *Stack) overrideWarnings() (warnings []UnitWarning) {
	tool := s.Session.Tool
	claim := s.unitProgram()
	running := "The unit runs with " + selection.Product(tool.Name) + " " + s.Session.Release
	const howToSelect = "set tool and tool_version in the unit's .assize.yaml."
	switch {
	case claim.Value == "" && s.unit.scanned.BinaryUnknown:
		warnings = append(warnings, UnitWarning{running + ", whatever terraform_binary names", "Assize cannot evaluate terraform_binary without running a command; " + howToSelect})
	case claim.Value == "", claim.Value == tool.Name, claim.Value == tool.Path, s.unit.named.Path == tool.Path:
	case s.Remote.Reserved != nil:
		warnings = append(warnings, UnitWarning{running + ", not with " + filepath.Base(claim.Value) + " of " + claim.Source,
			"A remote run uses only the server's verified tools, and no wrapper; " + howToSelect})
	default:
		warnings = append(warnings, UnitWarning{running + ", not with " + filepath.Base(claim.Value) + " of " + claim.Source,
			"The tool setting, ASSIZE_TOFU_BIN and ASSIZE_TERRAFORM_BIN take precedence; the program is " + tool.Path + "."})
	}
	if s.unit.scanned.HasEngine() {
		warnings = append(warnings, UnitWarning{running + ", not with its engine block", "Assize runs the tool itself, to apply exactly the plan that it has checked."})
	}
	return warnings
}
