package unit

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// namedProgram returns the program that TG_TF_PATH or terraform_binary tells Terragrunt to run, if any.
func (u *Unit) namedProgram() selection.Claim {
	for _, variable := range []string{"TG_TF_PATH", "TERRAGRUNT_TFPATH"} {
		if program := u.work.Tool().Getenv(variable); program != "" {
			return selection.Claim{Value: program, Source: variable}
		}
	}
	if scanned, err := u.Scan(); err == nil && scanned.Binary != "" {
		return selection.Claim{Value: scanned.Binary, Source: "terraform_binary"}
	}
	return selection.Claim{}
}

// NamedTool returns the tool, OpenTofu or Terraform, that TG_TF_PATH or terraform_binary selects.
// Until [Unit.IdentifyProgram] has run that program, the tool is inferred from the program's name.
func (u *Unit) NamedTool() selection.Claim {
	claim := u.namedProgram()
	for _, tool := range []string{selection.Tofu, selection.Terraform} {
		if claim.Value != "" && strings.HasPrefix(cmp.Or(u.named.Name, filepath.Base(claim.Value)), tool) {
			return selection.Claim{Value: tool, Source: claim.Source}
		}
	}
	return selection.Claim{}
}

// IdentifyProgram finds the program that TG_TF_PATH or terraform_binary names, and runs it with
// -version to learn which tool it is. It does nothing if the name is just "tofu" or "terraform".
// It refuses to guess a program, because the wrong tool would rewrite the state's provider addresses.
func (u *Unit) IdentifyProgram(ctx context.Context) error {
	claim := u.namedProgram()
	isOverridden := u.work.Tool().Getenv("ASSIZE_TOFU_BIN")+u.work.Tool().Getenv("ASSIZE_TERRAFORM_BIN") != ""
	isStated := claim.Value != "" || u.work.Settings.Tool != "" || isOverridden
	if scanned, err := u.Scan(); err == nil && scanned.BinaryUnknown && !isStated {
		return problem.New(api.Invalid, "cannot tell which tool the unit uses: terraform_binary cannot be evaluated without running a command").
			WithHint("set tool in assize.yaml, or TG_TF_PATH to the program")
	}
	isToolName := claim.Value == selection.Tofu || claim.Value == selection.Terraform
	if claim.Value == "" || isToolName || u.named.Path != "" {
		return nil
	}
	if strings.Contains(claim.Value, "/") && !filepath.IsAbs(claim.Value) {
		claim.Value = filepath.Join(u.dir, claim.Value)
	}
	program, err := tofu.Find(selection.Tofu, func(string) string { return claim.Value })
	if err != nil {
		if isOverridden {
			return nil
		}
		return problem.New(api.NotFound, "%s names %s, which is not an executable file", claim.Source, claim.Value).
			WithHint("install it, or set ASSIZE_TOFU_BIN or ASSIZE_TERRAFORM_BIN to the program to run instead")
	}
	u.work.MakeUnitDir()
	var text strings.Builder
	program.Env = u.work.Tool().Env
	session := tofu.NewSession(tofu.Config{Tool: program, Dir: u.dir, Console: tofu.Console{Out: &text, Err: io.Discard, Plain: true}})
	if err := session.RunProgram(ctx, claim.Value+" -version", program.Path, []string{"-version"}, append(slices.Clip(program.Environ()), "CHECKPOINT_DISABLE=1")); err != nil {
		return problem.New(api.Unavailable, "cannot use the program that %s names: %w", claim.Source, err)
	}
	for _, program.Name = range []string{selection.Tofu, selection.Terraform} {
		if strings.Contains(text.String(), selection.Product(program.Name)+" v") {
			u.named = program
			return nil
		}
	}
	return problem.New(api.Invalid, "%s names %s, which is neither OpenTofu nor Terraform", claim.Source, claim.Value).
		WithHint("a wrapper must pass -version on to the tool")
}

// FindProgram returns the program that TG_TF_PATH or terraform_binary names. It returns the
// zero Tool if the unit names no program, or if a setting overrides that program.
func (u *Unit) FindProgram(ctx context.Context, local toolchain.Local, choice selection.Choice) (tofu.Tool, error) {
	if u.named.Path == "" || u.named.Name != choice.Tool() {
		return tofu.Tool{}, nil
	}
	variable := "ASSIZE_" + strings.ToUpper(choice.Tool()) + "_BIN"
	if u.work.Tool().Getenv(variable) != "" {
		return tofu.Tool{}, nil
	}
	local.Env = append(slices.Clip(u.work.Tool().Environ()), variable+"="+u.named.Path)
	tool, err := local.Find(ctx, choice)
	if err != nil {
		return tofu.Tool{}, problem.New(problem.Code(err), "%s", err).WithHint("change that version, or %s", u.namedProgram().Source)
	}
	tool.Env = u.work.Tool().Env
	return tool, nil
}
