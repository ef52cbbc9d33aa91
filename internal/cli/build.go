package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/bundle"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
)

const buildHelp = `Compile a policy, run its tests and package it as a reproducible bundle.

A Rego bundle stores its data, namespaces and input shape, and opa can read it.
An existing file is replaced only if it is an Assize bundle. See docs/reference/bundle.md.`

type buildOptions struct {
	policies command.PolicyFlags // only the Rego evaluation flags
	from     provenanceFlags
	output   string

	invocation string // the original flags, for hints
	runFlags   string // --facts and --builtin-errors, which a bundle does not store, so the suggested next command repeats them
}

func newPolicyBuildCmd(g *globals) *cobra.Command {
	var o buildOptions
	cmd := &cobra.Command{
		Use:   "build DIR|FILE",
		Short: "Package a policy as a bundle",
		Long:  buildHelp,
		Example: `  assize policy build policy/ -o policy.tar.gz
  assize policy build policy/ --namespace aws --data exclusions/`,
		Args: command.RequireOneArg("policy", "assize policy build policy/ -o policy.tar.gz"),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.invocation = repeatFlags(cmd, everyName())
			o.runFlags = repeatFlags(cmd, []string{"facts", "builtin-errors"})
			return runBuild(g, o, args[0])
		},
	}
	o.policies.AddRegoFlags(cmd)
	o.from.addFlags(cmd)
	cmd.Flags().StringVarP(&o.output, "output", "o", "", "write the bundle to `FILE` (default: the policy's name with .tar.gz, in the current directory)")
	return cmd
}

// runBuild writes nothing unless the policy was accepted and the bundle can be
// opened again.
func runBuild(g *globals, o buildOptions, path string) error {
	out, err := bundleName(o.output, path)
	if err != nil {
		return err
	}
	how, err := g.readTestMode(".", o.policies, o.from)
	if err != nil {
		return err
	}
	if err := checkReplaceable(out, path, "bundle of assize", isOwnBundle); err != nil {
		return err
	}
	src, err := readForBundle(path, how.rego)
	if err != nil {
		return err
	}
	if src, err = policy.Checked(g.Engines, src); err != nil {
		return err
	}
	if err := runPolicyTests(g, o, src, how); err != nil {
		return err
	}
	src.Rego.RunOptions = policy.RunOptions{} // the run options apply only to the tests
	data, err := bundle.Build(src)
	if err != nil {
		return err
	}
	_, b, err := bundle.Open(data)
	if err != nil {
		return err
	}
	if b.Contract, err = policy.Contract(g.Engines, src); err != nil {
		return err
	}
	if err := repo.WriteFile(out, data); err != nil {
		return command.WrapWriteError(out, err)
	}
	b.Path = out
	if err := report.Bundle(g.Out, b); err != nil {
		return problem.New(api.Internal, "the result could not be written: %w", err)
	}
	fmt.Fprintf(g.Out, "\nNext: assize policy check plan.json --policy%s%s\n", quoteAll(out), o.runFlags)
	return nil
}

// isOwnBundle reports whether data is a policy bundle that `assize policy build` wrote.
func isOwnBundle(data []byte) bool {
	_, b, err := bundle.Open(data)
	return err == nil && b.Format != ""
}

func readForBundle(path string, opts policy.RegoOptions) (policy.Source, error) {
	src, err := repo.ReadPolicy(".", path)
	if err != nil {
		return policy.Source{}, err
	}
	if src.Language != api.Rego && !opts.IsZero() {
		return policy.Source{}, problem.New(api.Invalid, "%s is a %s policy, and --namespace, --all-namespaces, --data and --input-shape are for Rego", path, src.Language)
	}
	return src.WithRego(opts)
}

// runPolicyTests runs the policy's tests: the fixture plans next to it and its Rego tests. A policy without
// tests is built with a notice; any failing test stops the build (docs/reference/bundle.md#building).
func runPolicyTests(g *globals, o buildOptions, src policy.Source, how testMode) error {
	if repo.IsBundle(src.Path) {
		return nil
	}
	t := g.testPolicy(testOptions{dir: "."}, src.Path, how)
	switch {
	case t.Error != "":
		return problem.New(api.Invalid, "the tests of %s could not be run: %s", src.Path, t.Error).WithHint("%s", t.Hint)
	case t.Digest != src.Digest():
		return problem.New(api.Conflict, "%s changed while it was tested", src.Path).WithHint("build it again")
	case len(t.Plans)+len(t.Tests) == 0:
		fmt.Fprintf(g.Err, "note: %s has no tests; see `assize policy test --help`\n", src.Path)
		return nil
	}
	t.Untested = nil // a gap in the tests is for `policy test` to report
	if suite.Outcome(t) != api.Passed {
		return problem.New(api.Invalid, "the tests of %s do not pass; nothing was built", src.Path).
			WithHint("assize policy test%s%s", quoteAll(src.Path), o.invocation)
	}
	return nil
}

// bundleName returns the bundle's output path. With another extension, the file would not be
// recognised as a policy.
func bundleName(output, path string) (string, error) {
	if output != "" {
		if !repo.IsBundle(output) {
			return "", problem.New(api.Invalid, "invalid -o %s: must end in .tar.gz or .tgz", output)
		}
		return output, nil
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", problem.New(api.Invalid, "%s has no absolute path: %w", path, err)
	}
	base := filepath.Base(abs)
	if info, err := os.Stat(abs); err == nil && !info.IsDir() && !repo.IsBundle(base) {
		base = strings.TrimSuffix(base, filepath.Ext(base))
	}
	if repo.IsBundle(base) || base == string(filepath.Separator) {
		return "", problem.New(api.Invalid, "an output path is required: -o FILE.tar.gz")
	}
	return base + ".tar.gz", nil
}
