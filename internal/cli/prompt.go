package cli

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

// variablePrompter returns the function that asks for a job's missing variables, or nil without a
// terminal. pause stops other output, and with it other prompts, until its result is called.
func (g *globals) variablePrompter(ctx context.Context, j *checkout.Job, pause func() func()) func(rootmodule.Variable) (string, error) {
	options, _ := j.Stack.Session().Effective("plan") // the command reports invalid options
	allowed, err := strconv.ParseBool(j.Stack.Work.Tool().Getenv("TF_INPUT"))
	if !g.CanPrompt() || !options.Enabled("-input", allowed || err != nil) {
		return nil
	}
	return func(v rootmodule.Variable) (string, error) {
		defer pause()()
		key := j.Key.String() + " var." + v.Name
		// Reuse the answer, because assize destroy needs the variable for both its plan and its apply.
		if answer, ok := g.answers[key]; ok {
			return answer, nil
		}
		fmt.Fprintf(g.Err, "\nvar.%s (stack %s)\n", page.Visible(v.Name), page.Visible(j.Key.String()))
		for line := range strings.Lines(v.Description) {
			fmt.Fprintf(g.Err, "  %s\n", page.Visible(strings.TrimSpace(line)))
		}
		fmt.Fprint(g.Err, "  Enter a value: ")
		answer, err := g.ReadLine(ctx, v.Sensitive || v.Ephemeral)
		if err != nil {
			return "", problem.New(api.Invalid, "no value was entered for the variable %s", v.Name).WithHint("pass --var %s=VALUE", v.Name)
		}
		if g.answers == nil {
			g.answers = map[string]string{}
		}
		g.answers[key] = answer
		return answer, nil
	}
}
