package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/support/strict"
)

const outputHelp = `Print the outputs in the states of stacks, or only the output NAME.

Sensitive values are printed only with --show-sensitive, or for a NAME with --raw or
--json. Without --json, outputs that hold a copy of a secret in the state are masked
too. For one stack, --json has the tool's format. For several, a pattern or
--environment, it is an object with that for each key.

An argument is NAME unless it is a pattern, a key or a stack's directory.`

// An outputValue has the fields of the tool's output -json, and of a state file.
type outputValue struct {
	Sensitive bool            `json:"sensitive"`
	Type      json.RawMessage `json:"type,omitempty"`
	Value     json.RawMessage `json:"value,omitempty"`
}

type stackOutputs map[string]outputValue

type outputOptions struct {
	name                     string
	json, raw, showSensitive bool
}

func newOutputCmd(g *globals) *cobra.Command {
	c := stackSelection{parallel: machine.Parallelism()}
	var o outputOptions
	cmd := &cobra.Command{
		Use:   "output [NAME] [STACK...]",
		Short: "Print the outputs of stacks",
		Long:  outputHelp,
		Example: `  assize output network:dev
  assize output --raw vpc_id network:dev
  assize output --json '**:prod'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if c.args = args; o.name == "" {
				o.name, c.args = takeOutputName(c.dir, args)
			}
			c.args = slices.Concat(c.args, c.flagged)
			maySelectOne := c.isSingleStack() || len(c.environments) > 0
			if o.raw && (o.name == "" || !maySelectOne) {
				return refuseRaw()
			}
			return g.printOutputs(cmd.Context(), c, o)
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&c.dir, "chdir", "C", ".", "run in `DIR`; relative paths start there")
	flags.StringVar(&o.name, "name", "", "the output's `NAME`, if a stack has that name too")
	flags.BoolVar(&o.json, "json", false, "print JSON")
	flags.BoolVar(&o.raw, "raw", false, "print a string, number or Boolean without quotes or a newline")
	flags.BoolVar(&o.showSensitive, "show-sensitive", false, "do not mask sensitive values")
	cmd.MarkFlagsMutuallyExclusive("json", "raw")
	c.affectedFlags(cmd)
	c.addStackFlag(cmd)
	c.addFilterFlags(cmd)
	g.addToolFlags(cmd, "var", "var-file", "reconfigure", "no-color")
	return cmd
}

func refuseRaw() error {
	return problem.New(api.Invalid, "--raw needs one output of one stack").WithHint("assize output --raw --name NAME STACK, or use --json")
}

func takeOutputName(dir string, args []string) (name string, stacks []string) {
	cfg, _ := repo.Settings(dir) // invalid settings are reported later, when a stack is opened
	for i, arg := range args {
		full := filepath.Join(cfg.Root, arg)
		info, err := os.Stat(full)
		if arg != "" && !strings.ContainsAny(arg, `./\:`) && !stack.IsPattern(arg) && (err != nil || !info.IsDir() || !holdsConfiguration(full)) {
			return arg, slices.Concat(args[:i], args[i+1:])
		}
	}
	return "", args
}

// printOutputs prints the outputs of the selected stacks. It prints no output unless it has read them all, so that no
// script continues with a partial result.
func (g *globals) printOutputs(ctx context.Context, c stackSelection, o outputOptions) error {
	ctx, force, stop := command.WatchInterrupts(ctx)
	defer stop()
	jobs, err := g.openSelected(ctx, c)
	if err != nil {
		return err
	}
	if o.raw && len(jobs) != 1 {
		return refuseRaw()
	}

	found, logs := make([]stackOutputs, len(jobs)), make([]bytes.Buffer, len(jobs))
	var group errgroup.Group
	group.SetLimit(c.parallel)
	for i, j := range jobs {
		console := &j.Stack.Console
		console.Out, console.Err = &logs[i], &logs[i]
		console.Terse = true
		console.Plain = g.isColorless(g.Err)
		console.Force = force
		group.Go(func() (err error) {
			if found[i], err = g.readOutputs(ctx, j, o.isForPerson()); err != nil {
				return fmt.Errorf("%s: %w", j.Key, err)
			}
			return nil
		})
	}
	err = group.Wait()

	all := map[string]stackOutputs{}
	for i, j := range jobs {
		printStackOutput(g.Err, j.Key.String(), logs[i].Bytes())
		all[j.Key.String()] = found[i]
	}
	if err != nil {
		return err
	}
	if c.isSingleStack() && len(found[0]) == 0 && mayBeModule(jobs[0]) {
		report.Problem(g.Err, "note", jobs[0].Key.String()+" has no backend and no state, so it is a module or has never been applied; assize stacks lists the stacks")
	}
	if err := o.selectValues(all); err != nil {
		return err
	}
	return o.write(g.Out, all, c.isSingleStack())
}

// mayBeModule reports whether a job's directory has neither a backend nor a local state.
func mayBeModule(j *checkout.Job) bool {
	kind, config, err := j.Stack.Work.Backend()
	return err == nil && kind == "local" && config == nil && !hasLocalState(j.Stack.Dir()) && !j.Stack.IsUnit()
}

func (g *globals) readOutputs(ctx context.Context, j *checkout.Job, masksCopies bool) (stackOutputs, error) {
	j.Stack.Spec.ReuseTags()
	defer j.Stack.Wrapper.Stop()
	scratch, err := os.MkdirTemp("", "assize-output-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)

	// Run the pre-plan hook, because it may supply credentials or the backend configuration.
	if err := j.Stack.PrePlan(ctx, ""); err != nil {
		return nil, err
	}
	if err := j.Stack.AttachState(ctx, scratch); err != nil {
		return nil, err
	}
	if kind, _, err := j.Stack.Work.Backend(); err == nil && kind == "local" {
		if outputs, err := g.readServerOutputs(ctx, j); outputs != nil || err != nil {
			return outputs, err
		}
	}

	text, err := j.Stack.Session().ReadOutputs(ctx)
	if err != nil {
		return nil, err
	}
	outputs := stackOutputs{}
	if json.Unmarshal(text, &outputs) != nil { // its error may quote a secret
		return nil, problem.New(api.Unavailable, "the tool's outputs are not JSON").WithHint("check with: assize exec%s -- output -json", quoteAll(j.Key.String()))
	}
	if masksCopies && len(outputs) > 0 {
		outputs.markCopies(j.Stack.Secrets.OfState(ctx).ForLog())
	}
	return outputs, nil
}

// isForPerson reports whether the outputs are printed as masked text. A script's JSON has the tool's own marks.
func (o outputOptions) isForPerson() bool { return !o.json && !o.raw && !o.showSensitive }

// markCopies marks the outputs that hold a secret of the state, but have lost its mark on their way through a resource.
func (outputs stackOutputs) markCopies(secrets *redact.Set) {
	for name, v := range outputs {
		if text := string(v.Value); secrets.Text(text) != text {
			v.Sensitive = true
			outputs[name] = v
		}
	}
}

// selectValues keeps the named output and the stacks that have it, and masks values.
func (o outputOptions) selectValues(all map[string]stackOutputs) error {
	keys, reveal := slices.Sorted(maps.Keys(all)), o.showSensitive || o.name != "" && (o.raw || o.json)
	var others []string
	for key, outputs := range all {
		for name, v := range outputs {
			if o.name != "" && name != o.name {
				others = append(others, name)
				delete(outputs, name)
			} else if v.Sensitive && !reveal { // drop the type too, because an object's type reveals its keys
				outputs[name] = outputValue{Sensitive: true}
			}
		}
		if o.name != "" && len(outputs) == 0 {
			delete(all, key)
		}
	}
	if len(all) > 0 || len(keys) == 0 {
		return nil
	}
	slices.Sort(others)
	return problem.New(api.NotFound, "no output %q in %s%s", o.name, stack.Abbreviate(keys, 5), strict.Near(o.name, others)).
		WithHint("a new output exists only after an apply, and a null one is not stored; if the stack was applied, check its backend with assize config")
}

func (o outputOptions) write(w io.Writer, all map[string]stackOutputs, single bool) error {
	documents := map[string]any{}
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(all)) {
		outputs := all[key]
		if documents[key] = outputs; o.name != "" {
			documents[key] = outputs[o.name].Value
		}
		switch {
		case o.raw:
			return writeRaw(w, o.name, outputs[o.name].Value)
		case o.json && single:
			return page.JSON(w, documents[key])
		case !single:
			fmt.Fprintf(&text, "── %s ──\n", page.Visible(key))
		}
		outputs.describe(&text)
	}
	if o.json {
		return page.JSON(w, documents)
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// htmlEscapes undoes the HTML escapes that the tools add to JSON.
var htmlEscapes = strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&")

func (outputs stackOutputs) describe(text *strings.Builder) {
	if len(outputs) == 0 {
		text.WriteString("The state has no outputs.\n")
	}
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		var value bytes.Buffer
		if outputs[name].Value == nil {
			value.WriteString("(sensitive)")
		} else {
			_ = json.Indent(&value, outputs[name].Value, "", "  ") // cannot fail: the value is valid JSON
		}
		for line := range strings.SplitSeq(name+" = "+htmlEscapes.Replace(value.String()), "\n") {
			text.WriteString(page.Visible(line) + "\n")
		}
	}
}

func writeRaw(w io.Writer, name string, value json.RawMessage) error {
	text := string(value) // a number keeps all its digits
	if text == "" || text == "null" || text[0] == '[' || text[0] == '{' {
		return problem.New(api.Invalid, "the output %s is not a string, number or Boolean", name).WithHint("use --json")
	}
	if text[0] == '"' {
		_ = json.Unmarshal(value, &text) // cannot fail: the value is valid JSON
	}
	_, err := io.WriteString(w, text)
	return err
}
