package comment_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/report/review/reviewtest"
)

// stripCodeBlocks returns Markdown without its code blocks, and requires balanced fences and folds.
func stripCodeBlocks(t *testing.T, markdown string) string {
	t.Helper()
	var outside strings.Builder
	fence, folds := "", 0
	for line := range strings.Lines(markdown) {
		switch trimmed := strings.TrimSpace(line); {
		case fence != "":
			if strings.HasPrefix(trimmed, fence) && strings.Trim(trimmed, "`") == "" {
				fence = ""
			}
			continue
		case strings.HasPrefix(line, "```") && strings.TrimLeft(trimmed, "`") == "diff":
			fence = strings.TrimSuffix(trimmed, "diff")
			continue
		case strings.HasPrefix(line, "<details>"):
			folds++
		case trimmed == "</details>":
			folds--
		}
		outside.WriteString(line)
		if folds < 0 {
			break
		}
	}
	if fence != "" || folds != 0 {
		t.Fatalf("open fence %q, %d open folds:\n%.6000s", fence, folds, markdown)
	}
	return outside.String()
}

func TestEveryViewShowsEveryChangedLeaf(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := v1.Rollout{Diffs: group.Diffs{}}
		cases := []reviewtest.Case{reviewtest.Generate(t), reviewtest.Generate(t)}
		for i := range rapid.IntRange(2, 4).Draw(t, "stacks") {
			changes := group.Diffs(r.Diffs).Add(review.Items(cases[i%2].Plan, nil, review.Options{Folds: true}), false)
			r.Stacks = append(r.Stacks, v1.RolloutStack{Key: fmt.Sprint("stack", i), Review: &v1.StackReview{Changes: changes}})
		}
		var terminal strings.Builder
		if err := comment.Terminal(&terminal, group.Rollout(r), comment.TerminalOptions{}); err != nil {
			t.Fatal(err)
		}
		for _, c := range cases {
			c.Check(t, "the comment", comment.PullRequest(r))
			c.Check(t, "the job summary", comment.JobSummary(r, "the log", 1<<20))
			c.Check(t, "the terminal's overview", terminal.String())
		}
	})
}

// randomRollout also returns its changes as "STACK ADDRESS ID".
func randomRollout(random *rand.Rand) (r v1.Rollout, all map[string]bool) {
	size := func(limit int) int { return random.IntN(1 + random.IntN(1+random.IntN(limit))) }
	awkward := []string{"plain", "```", "````` </details>", "@all <details>", strings.Repeat("`", 300), strings.Repeat("𝒳", 400)}
	pool := make([]change, 1+size(400))
	for i := range pool {
		pool[i] = change{id: fmt.Sprint(i), kind: []string{"destroy", "replace", "update", "update", "create", "create"}[random.IntN(6)]}
		pool[i].rows = numberedRows("+   row%d "+awkward[size(len(awkward)+4)%len(awkward)], size(200))
	}
	all = map[string]bool{}
	for s := range 1 + size(600) {
		var changes []change
		key := fmt.Sprint("stack", s)
		for range size(60) {
			c := pool[size(len(pool))]
			c.address = "a.r" + c.id
			if c.kind == "update" {
				c.address += fmt.Sprint("_", size(40))
			}
			if fact := key + " " + c.address + " " + c.id; !all[fact] {
				all[fact], changes = true, append(changes, c)
			}
		}
		addStack(&r, key, changes...)
	}
	return r, all
}

func TestGroupingStatesExactlyTheChanges(t *testing.T) {
	for seed := range uint64(40) {
		r, want := randomRollout(rand.New(rand.NewPCG(seed, 1)))
		for _, p := range group.Rollout(r).Parts() {
			for _, s := range p.Sections {
				for _, fact := range factsOf(s) {
					if !want[fact] {
						t.Fatalf("seed %d: %q is false or repeated", seed, fact)
					}
					delete(want, fact)
				}
			}
		}
		if len(want) > 0 {
			t.Fatalf("seed %d: %d changes are missing", seed, len(want))
		}
	}
}

func factsOf(s group.Section) (facts []string) {
	for _, e := range s.Entries {
		for _, resource := range e.Resources {
			keys := resource.Stacks
			for i := 0; resource.Stacks == nil && i < len(s.Stacks); i++ {
				keys = append(keys, s.Stacks[i].Key)
			}
			for _, key := range keys {
				facts = append(facts, key+" "+resource.Address+" "+e.ID)
			}
		}
	}
	return facts
}

var (
	sectionHeading = regexp.MustCompile(`^(?:\*\*|<details><summary><b>)(?:(?:In|Also in)(?: each of (\d+) stacks)?|.stack)`)
	statusLine     = regexp.MustCompile(`^(?:- )?\*\*.stack\d+.\*\* · `)
	entryHeading   = regexp.MustCompile(`^[-+!] (?:destroy|replace|update|create) (?:(\d+) resources|\S+(?: \(in (.*)\))?)`)
	changesOmitted = regexp.MustCompile(`^Not shown: (\d+) (?:destructive )?change.* See \[.*\]\(https:`)
	stacksOmitted  = regexp.MustCompile(`^Not shown: (\d+) stack(?: name)?s?\. See \[`)
)

// countShown returns how many changes and stacks a reader finds shown or counted.
func countShown(body string) (changes, stacks int) {
	number := func(text string) int { n, _ := strconv.Atoi(text); return n }
	inSection := 0
	inFold := false
	var listed []string // the headings above the section's fold, which the fold repeats
	for line := range strings.Lines(body) {
		if m := sectionHeading.FindStringSubmatch(line); m != nil {
			inSection = max(1, number(m[1]))
			inFold = false
			listed = nil
		} else if m := changesOmitted.FindStringSubmatch(line); m != nil {
			changes += number(m[1])
		} else if m := stacksOmitted.FindStringSubmatch(line); m != nil {
			stacks += number(m[1])
		}
		if statusLine.MatchString(line) {
			stacks++
		}
		inFold = inFold || strings.Contains(line, "<summary>Whole diff")

		m := entryHeading.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		if i := slices.Index(listed, line); i >= 0 && inFold {
			listed = slices.Delete(listed, i, i+1)
			continue
		}
		if !inFold {
			listed = append(listed, line)
		}
		switch {
		case m[1] != "":
			changes += number(m[1])
		case m[2] != "":
			changes += 1 + strings.Count(m[2], ",")
		default:
			changes += inSection
		}
	}
	return changes, stacks
}

func TestEverythingIsShownOrCounted(t *testing.T) {
	full := 0
	for seed := range uint64(25) {
		random := rand.New(rand.NewPCG(seed, 2))
		r, all := randomRollout(random)
		limit := 4000 + random.IntN(20_000)
		body, summary := comment.PullRequest(r), comment.JobSummary(r, "[the log](https://assize.test)", limit)
		if len(body) > comment.PullRequestMax || len(summary) > limit {
			t.Fatalf("seed %d: the comment has %d bytes, the summary %d of %d", seed, len(body), len(summary), limit)
		}
		if strings.Contains(stripCodeBlocks(t, body)+stripCodeBlocks(t, summary), "@all") {
			t.Fatalf("seed %d: a value left its code block", seed)
		}
		changes, stacks := countShown(body)
		if summarised, _ := countShown(summary); changes != len(all) || summarised != len(all) || stacks < len(r.Stacks) {
			t.Fatalf("seed %d: found %d and %d of %d changes, and %d of %d stacks", seed, changes, summarised, len(all), stacks, len(r.Stacks))
		}
		if strings.Contains(body, "Not shown") {
			full++
			if len(body) < comment.PullRequestMax*95/100 {
				t.Errorf("seed %d: the comment omits something with only %d bytes", seed, len(body))
			}
		}
	}
	if full == 0 {
		t.Error("no comment reached the limit")
	}
}
