// Mutate measures the fast tests of the apply gate with generated faults (TESTING.md#mutation-testing).
// Run it in the module's root. Its arguments name mutants to repeat instead of a random sample.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
)

// scoreMin is the percentage of mutants that the tests must catch.
const scoreMin = 90

// A scope names the code to mutate and the tests to run, relative to a module's root.
type scope struct {
	root     string
	files    []string // globs; test files are left out
	packages []string // with different base names
	skip     string   // a pattern for the tests that read source text instead of running it
}

func newGateScope() scope {
	return scope{
		root: ".",
		files: []string{
			"internal/forge/standing.go",
			"internal/gate/*.go",
			"internal/policy/composition/*.go",
			"internal/plan/cause/*.go",
			"internal/plan/compare/attributes.go",
			"internal/plan/compare/code.go",
			"internal/plan/compare/cover.go",
			"internal/plan/compare/edit.go",
			"internal/plan/compare/elements.go",
			"internal/plan/compare/result.go",
			"internal/plan/settable.go",
			"internal/rollout/approval/*.go",
			"internal/rollout/approvalrule/*.go",
			"internal/rollout/flow/alias.go",
			"internal/rollout/flow/approvalrule.go",
			"internal/rollout/flow/approvals.go",
			"internal/rollout/flow/cause.go",
			"internal/rollout/flow/comparison.go",
			"internal/rollout/flow/coverage.go",
			"internal/rollout/flow/earlyapproval.go",
			"internal/rollout/flow/forgereview.go",
			"internal/rollout/flow/gate.go",
			"internal/rollout/flow/lock.go",
			"internal/rollout/flow/mergeresult.go",
			"internal/rollout/flow/noticedestroys.go",
			"internal/rollout/flow/offsets.go",
			"internal/rollout/flow/pushgate.go",
			"internal/rollout/flow/review.go",
			"internal/rollout/flow/ruleapply.go",
			"internal/rollout/flow/samecode.go",
			"internal/rollout/flow/secrets.go",
			"internal/rollout/flow/waitingapply.go",
			"internal/rollout/hosted/approved.go",
			"internal/rollout/hosted/baseplan.go",
			"internal/rollout/hosted/gate.go",
			"internal/rollout/hosted/identity.go",
			"internal/rollout/hosted/lowering.go",
			"internal/rollout/hosted/merge.go",
			"internal/rollout/hosted/pushgate.go",
			"internal/rollout/hosted/reader.go",
			"internal/rollout/hosted/require.go",
			"internal/rollout/hosted/review.go",
			"internal/rollout/hosted/stack.go",
			"internal/rollout/hosted/stored.go",
			"internal/rollout/require/*.go",
		},
		packages: []string{
			"./internal/forge",
			"./internal/gate",
			"./internal/plan/cause",
			"./internal/plan/compare",
			"./internal/rollout/hosted",
			"./internal/rollout/approval",
			"./internal/rollout/approvalrule",
			"./internal/rollout/flow",
			"./internal/rollout/require",
			"./internal/run",
			"./internal/server/pullrequest/simtest",
		},
		skip: "^TestInjectedFaults$",
	}
}

// A selection is a random sample of the mutants, unless it has names.
type selection struct {
	seed  uint64
	count uint
	names []string
	files *regexp.Regexp // if set, the sample has only mutants of the matching files
}

func main() {
	var chosen selection
	flag.Uint64Var(&chosen.seed, "seed", 1, "seed of the sample")
	flag.UintVar(&chosen.count, "count", 150, "size of the sample")
	flag.Func("files", "draw the sample from the files whose paths match this `regexp`", func(pattern string) (err error) {
		chosen.files, err = regexp.Compile(pattern)
		return err
	})
	flag.Parse()
	chosen.names = flag.Args()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measureTests(ctx, os.Stdout, newGateScope(), chosen)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(1)
	}
}

// measureTests prints the result of each selected mutant, and returns an error if too many survive.
func measureTests(ctx context.Context, out io.Writer, s scope, chosen selection) error {
	all, err := s.listMutants()
	if err != nil {
		return err
	}
	mutants, err := chosen.selectFrom(all)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Testing %d of %d mutants.\n", len(mutants), len(all))

	dir, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	suites, err := s.buildSuites(ctx, dir, mutants)
	if err != nil {
		return err
	}

	var survivors []mutant
	for _, m := range mutants {
		failure, err := findFailure(ctx, suites, m)
		if err != nil {
			return err
		}
		if failure == "" {
			survivors = append(survivors, m)
			fmt.Fprintf(out, "SURVIVED %s\n", m.name)
		} else {
			fmt.Fprintf(out, "caught   %s by %s\n", m.name, failure)
		}
	}
	return reportScore(out, len(mutants), survivors)
}

func (s selection) selectFrom(all []mutant) ([]mutant, error) {
	if s.files != nil {
		all = slices.DeleteFunc(slices.Clone(all), func(m mutant) bool { return !s.files.MatchString(m.file) })
	}

	var indexes []int
	for _, name := range s.names {
		i := slices.IndexFunc(all, func(m mutant) bool { return m.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown mutant %q: a name changes with its position in the file", name)
		}
		indexes = append(indexes, i)
	}
	if len(s.names) == 0 {
		shuffled := rand.New(rand.NewPCG(s.seed, 0)).Perm(len(all))
		indexes = shuffled[:min(s.count, uint(len(all)))]
	}
	if len(indexes) == 0 {
		return nil, fmt.Errorf("cannot test %d of %d mutants: both must be 1 or greater", s.count, len(all))
	}

	slices.Sort(indexes)
	var selected []mutant
	for _, i := range slices.Compact(indexes) {
		selected = append(selected, all[i])
	}
	return selected, nil
}

func reportScore(out io.Writer, total int, survivors []mutant) error {
	caught := total - len(survivors)
	score := 100 * float64(caught) / float64(total)
	fmt.Fprintf(out, "\nThe tests caught %d of %d mutants (%.1f%%).\n", caught, total, score)
	for _, m := range survivors {
		fmt.Fprintf(out, "%s\n\t%s\n", m.name, m.describeEdit())
	}
	if score < scoreMin {
		return fmt.Errorf("the score is %.1f%%: must be %d%% or greater", score, scoreMin)
	}
	return nil
}
