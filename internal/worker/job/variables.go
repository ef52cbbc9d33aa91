package job

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// plannedValues names the private file with the variables that the saved plan stores.
const plannedValues = "planned.tfvars.json"

// configurePlan sets the variables and the encryption of the plan phase. Unless the run is plan-only, it refuses options
// and variables that would keep the plan from being applied.
func (ph *planPhase) configurePlan(ctx context.Context) error {
	base, err := ph.installVariables()
	if err != nil {
		return err
	}
	if err := ph.stack.Variables.Load(base...); err != nil {
		return err
	}
	if !ph.Request.PlanOnly {
		_, errVariables := ph.stack.Variables.CheckApply()
		_, errEncryption := ph.stack.Variables.EncryptionEnviron(ctx)
		if err := cmp.Or(planflags.CheckApplyOptions(ph.stack.Work, ph.flags), errVariables, errEncryption); err != nil {
			return err
		}
	}
	ph.addStackSecrets()
	ph.encryptPlan()
	ph.explainEphemeralVariables()
	return nil
}

// explainEphemeralVariables warns that the apply of a saved plan cannot get new values for ephemeral variables from the
// command line. The tools accept such values, but do not send them to the server.
func (w *stackWorkspace) explainEphemeralVariables() {
	// Warn only for a saved plan of an uploaded configuration. A repository stack's run, as for a pull request, has no
	// command line.
	if !w.Request.SavePlan || w.Repository != nil {
		return
	}
	var names []string
	for name, v := range w.stack.Work.Module().Variables {
		if v.Ephemeral {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	if len(names) > 0 {
		w.reportWarning("The apply of a saved plan reuses this run's ephemeral variables: "+strings.Join(names, ", "),
			"Values given to the apply command do not reach the server. For different values, set -var in the stack's TF_CLI_ARGS_plan and TF_CLI_ARGS_apply instead.")
	}
}

// configureApply sets the variables of the apply phase. document is the plan's JSON.
func (ph *applyPhase) configureApply(document []byte) error {
	base, err := ph.installVariables()
	if err != nil {
		return err
	}
	stored, readable := rootmodule.PlanFileValues(ph.planFile())
	if !readable {
		p, err := plan.Decode(document)
		if err != nil {
			return err
		}
		stored = variables.OfPlan(p)
	}
	ph.stack.UnitDetails.PinVolatile(stored)
	err = ph.stack.Variables.RestoreRemote(stored, ph.privatePath(plannedValues), base...)
	ph.addStackSecrets()
	return err
}

// addStackSecrets adds the stack's own secrets to the log's mask, including sensitive variables whose values come from
// files or defaults. The tool quotes such values in some errors, and every reader of the run sees the log.
func (w *stackWorkspace) addStackSecrets() {
	w.stack.Secrets.Literals = func() []string { return rootmodule.ReadClearText(w.stack.Work.ToolDir(), w.Tool.Name).Literals }
	w.declaredSecrets = w.stack.Secrets.SensitiveVariables()
	w.addSecrets(w.stack.Secrets.Given().Texts())
}

// addStateSecrets masks the values that a state marks as sensitive, because the tool and Terragrunt print copies of
// them that have lost the mark.
func (w *stackWorkspace) addStateSecrets(state []byte) {
	w.stack.Secrets.NoteState(state)
	w.addSecrets(nil)
}

// configureShow gives Terraform the const variables that it needs to load the plan's
// configuration. They come from the plan, because the policy phase has no variables.
func (ph *renderPhase) configureShow(ctx context.Context) error {
	if accepted, err := ph.session.TakesVariables(ctx, "show"); !accepted || ph.Tool.Name != "terraform" {
		return err
	}
	stored, _ := rootmodule.PlanFileValues(ph.planFile())
	option, err := writeValues(ph.privatePath(plannedValues), stored)
	ph.session = ph.session.WithVariables(option)
	return err
}

// installVariables writes the run's input variables to files. It returns the options for
// the variables that TF_CLI_ARGS_plan may override, as in HCP Terraform. The variables of the run or of a
// repository stack become the stack's last options, so they always win.
func (w *stackWorkspace) installVariables() (base []string, err error) {
	stored, overriding := object{}, object{}
	for _, v := range w.Inputs.Variables {
		if v.Env {
			continue
		}
		value, err := variableValue(v)
		if err != nil {
			return nil, err
		}
		if v.OfRun || w.Repository != nil {
			overriding[v.Key] = value
		} else {
			stored[v.Key] = value
		}
	}
	base, err = writeValues(w.privatePath("stack.tfvars.json"), stored)
	last, errLast := writeValues(w.privatePath("run.tfvars.json"), overriding)
	w.stack.Variables.Override(last)
	return base, cmp.Or(err, errLast)
}

// writeValues writes a variable file and returns the option that loads it, or nil if there are no values. The JSON is
// indented, because the tool's diagnostics quote whole lines and would otherwise show every value.
func writeValues[V any](file string, values map[string]V) ([]string, error) {
	if len(values) == 0 {
		return nil, nil
	}
	data, err := json.MarshalIndent(values, "", "  ")
	if err != nil {
		return nil, err
	}
	return []string{"-var-file=" + file}, os.WriteFile(file, data, 0o600)
}

func variableValue(v attempt.Variable) (ctyjson.SimpleJSONValue, error) {
	value := ctyjson.SimpleJSONValue{Value: cty.StringVal(v.Value)}
	if !v.HCL {
		return value, nil
	}
	expression, diags := hclsyntax.ParseExpression(quoteForKeys([]byte(v.Value+"\n")), v.Key, hcl.InitialPos)
	if !diags.HasErrors() {
		value.Value, diags = expression.Value(nil)
	}
	if diags.HasErrors() { // Report only the error's summary, because its detail can quote a secret.
		return value, fmt.Errorf("invalid HCL in variable %q: %s; use a literal value and quote its strings", v.Key, diags[0].Summary)
	}
	return value, nil
}

// explainStringVariables adds a warning with the fix if the plan rejected a variable because its list or map was stored
// as a string.
func (ph *planPhase) explainStringVariables() {
	for _, d := range ph.stack.Report().Errors() {
		detail := strings.Join(strings.Fields(d.Detail), " ")
		for _, v := range ph.Inputs.Variables {
			if !v.Env && !v.HCL && strings.IndexAny(v.Value, "[{") == 0 && strings.Contains(detail, "not suitable for var."+v.Key+" ") {
				ph.reportWarning("Variable "+v.Key+" is stored as a string", "For a list, map or object, set it again with: assize variable set --hcl")
			}
		}
	}
}

// quoteForKeys puts quotes around every object key that is named "for". The OpenTofu and Terraform CLIs send that key
// unquoted, which HCL reads as the start of a for expression.
func quoteForKeys(source []byte) (quoted []byte) {
	// Ignore syntax errors here, because they are reported when the expression is parsed.
	tokens, _ := hclsyntax.LexExpression(source, "", hcl.InitialPos)
	copied := 0
	for i := 1; i < len(tokens); i++ {
		if key := tokens[i-1]; key.Type == hclsyntax.TokenIdent && string(key.Bytes) == "for" && tokens[i].Type == hclsyntax.TokenEqual {
			quoted = append(append(quoted, source[copied:key.Range.Start.Byte]...), `"for"`...)
			copied = key.Range.End.Byte
		}
	}
	return append(quoted, source[copied:]...)
}
