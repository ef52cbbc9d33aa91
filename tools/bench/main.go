// Command bench compares assize with the programs used in its place, checks that all give the right
// result, and writes the tables of docs/benchmarks.md, which describes each workload.
package main

import (
	"embed"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

//go:embed policy
var policies embed.FS

// A section is one section of the results page, with a table for each size.
type section struct {
	name    string // for -only
	heading string
	sizes   *string // numbers, with commas between them; none leave the section as it is
	least   int
	table   func(dir, bin string, n, runs int) (string, error)
}

func main() {
	bin := flag.String("bin", ".bin", "`DIR` containing assize and the other programs")
	runs := flag.Int("runs", 3, "number of runs per measurement")
	while := flag.Duration("while", 8*time.Second, "duration of each server load test")
	page := flag.String("page", "", "write the tables into `FILE`, between its two marks")
	summary := flag.Bool("summary", false, "measure nothing, and only rewrite the summary of -page from its tables")
	path := flag.String("decode", "", "only decode `PLAN`: the baseline, in a process of its own")
	only := flag.String("only", "", "run only these comma-separated `SECTIONS` (default all)")
	previous := flag.String("previous", "", "an earlier assize `PROGRAM`, which the section masking runs too")
	var aws awsOptions
	aws.addFlags()
	sections := []section{
		{"small", "Small providers", flag.String("small", "40", "numbers of resources of four small providers"), 4, aws.measureSmallProviders},
		{"helm", "Helm releases", flag.String("helm", "", "1 to measure the estate's Helm releases; needs tools/loopback-only"), 1, aws.measureHelm},
		{"estate", "The estate", new("1"), 1, aws.forEachTool(measureEstate)},
		{"pipeline", "Plan and apply", flag.String("pipeline", "4", "numbers of independent AWS stacks"), 1, aws.forEachTool(measureIndependent)},
		{"chain", "Plan and apply a chain", flag.String("chain", "4", "numbers of AWS stacks in a chain"), 2, aws.forEachTool(measureChain)},
		{"clouds", "Azure and Google Cloud", flag.String("clouds", "", "numbers of resources in a stack; needs tools/loopback-only"), 1, aws.measureClouds},
		{"aws-ci", "CI jobs", flag.String("aws-ci", "4", "numbers of AWS stacks in a pipeline"), 1, aws.forEachTool(measureCI)},
		{"unit-runs", "Plan and apply Terragrunt units", flag.String("unit-runs", "2", "numbers of AWS units"), 2, aws.forEachTool(measureUnitRuns)},
		{"refresh", "Plan of existing resources", flag.String("refresh", "500", "numbers of existing AWS resources"), 1, aws.forEachTool(measureRefresh)},
		{"aws-minimal", "Minimal refresh", flag.String("aws-minimal", "500,5000", "numbers of AWS resources, one of which is edited"), 2, aws.forEachTool(measureMinimalRefresh)},
		{"aws-setups", "Shims and lock files", flag.String("aws-setups", "1", "numbers of AWS stacks behind a shim"), 1, aws.forEachTool(measureSetups)},
		{"aws-push", "Second push", flag.String("aws-push", "50", "numbers of AWS stacks in a pull request, one of which a push changes"), 2, aws.forEachTool(measureSecondPush)},
		{"aws-move", "Move between stacks", flag.String("aws-move", "1000", "numbers of AWS resources, half of which move"), 4, aws.forEachTool(measureMove)},
		{"aws-entries", "Finished moves", flag.String("aws-entries", "100", "numbers of finished moved entries"), 1, aws.forEachTool(measureFinishedEntries)},
		{"aws-remote", "Remote AWS runs", flag.String("aws-remote", "1", "numbers of AWS stacks that a server applies in turn"), 1, aws.forEachTool(measureRemoteRun)},
		{"aws-pr", "AWS pull requests", flag.String("aws-pr", "50", "numbers of AWS stacks in a pull request"), 1, aws.forEachTool(measureAWSPullRequest)},
		{"atlantis", atlantisHeading, flag.String("atlantis-stacks", "", "numbers of tiny stacks in a pull request; needs -atlantis and tools/loopback-only"), 2, aws.forEachTool(measureAgainstAtlantis)},
		{"plans", "Plans", flag.String("sizes", "100,1000,10000,100000", "numbers of changes of plans"), len(resources), benchPolicies},
		{"aws-plans", "AWS plans", flag.String("aws-plans", "3000", "numbers of changes of AWS plans"), 10, measureAWSPlan},
		{"library", "Rego library", flag.String("library", "20", "numbers of small plans"), 1, measureLibrary},
		{"monorepos", "Monorepos", flag.String("estates", "500,5000", "numbers of stacks of monorepos"), 100, benchScan},
		{"units", "Terragrunt units", flag.String("units", "1500", "numbers of Terragrunt units"), 100, measureUnits},
		{"rollout-check", "Rollout check", flag.String("rollout-check", "2000", "numbers of stacks to check, of 100 objects each"), 2, measureRolloutCheck},
		{"masking", "Masking", flag.String("masking", "100000", "numbers of updates in a plan, of which a tenth have a password"), 100,
			func(dir, bin string, n, runs int) (string, error) {
				return measureMasking(dir, bin, *previous, n, runs)
			}},
		{"exec", "Commands in a stack", flag.String("exec", "500", "numbers of stacks around the one that assize exec runs in"), 100, measureExec},
		{"specifications", "Specifications", flag.String("specifications", "100,1000", "numbers of resources of specifications"), 1, benchSpecification},
		{"states", "States on the server", flag.String("states", "10,10000", "sizes of states, in kilobytes"), 1,
			func(dir, bin string, n, runs int) (string, error) {
				return benchStates(dir, bin, n, runs, []int{1, 16, 64}, *while)
			}},
		{"writes", "Concurrent writes", flag.String("writes", "64", "numbers of clients writing in one organisation"), 1,
			func(dir, bin string, n, runs int) (string, error) {
				return measureWrites(dir, bin, n, runs, *while)
			}},
		{"pull-requests", "Pull requests", flag.String("pull-requests", "1000", "numbers of stacks of a connected repository"), 20, measurePullRequests},
		{"bumps", "Version bumps", flag.String("bumps", "10", "numbers of pull requests on three stacks"), 1, measureBumps},
		{"base-push", "Push to the base", flag.String("base-push", "100,1000", "numbers of open pull requests"), affectedPulls, measureBasePush},
		{"merge-requests", "Merge requests", flag.String("merge-requests", "250", "numbers of stacks in a merge request"), 5, measureMergeRequest},
		{"forge-requests", "Requests to a forge", flag.String("forge-requests", "1", "numbers of stacks in a merge request that is applied and merged"), 1, measureForgeRequests},
		{"review", "Review", flag.String("review", "500", "numbers of stacks in a comment; lists have ten times as many elements"), 2, measureReview},
		{"reports", "Scanner reports", flag.String("reports", "50000", "numbers of results in a SARIF report"), resultsPerResource, measureReports},
		{"stacks", "Stacks on the server", flag.String("stacks", "50000", "numbers of stacks to list"), v2Page,
			func(dir, bin string, n, _ int) (string, error) { return benchLists(dir, bin, n, *while, time.Minute) }},
		{"explorer", "Explorer", flag.String("explorer", "10000", "numbers of indexed stacks, of 100 resources each"), 100,
			func(dir, bin string, n, runs int) (string, error) { return measureExplorer(dir, bin, n, runs, *while) }},
		{"runs", "Remote runs", flag.String("runners", "200", "numbers of simulated runners"), 1,
			func(dir, bin string, n, runs int) (string, error) { return measureRuns(dir, bin, n, runs, *while) }},
		{"agents", "Agents at scale", flag.String("agent-runs", "10000", "numbers of runs, with one simulated agent per 20"), runsPerAgent, measureAgents},
		{"migrate", "Migration", flag.String("migrate", "1000", "numbers of workspaces to move"), 3, measureMigration},
		{"restore", "Search after a restore", flag.String("restore", "100000", "numbers of artifacts to search"), statesPerStack, measureRestoreSearch},
		{"web", "Web UI", flag.String("web", "5000", "numbers of changes on the run page"), 1000,
			func(dir, bin string, n, runs int) (string, error) { return measureWeb(dir, bin, n, runs, *while) }},
	}
	flag.Parse()
	var err error
	if *path != "" {
		err = decodePlan(*path)
	} else if err = selectSections(sections, *only); err == nil && !*summary {
		err = run(*bin, sections, *runs, *page)
	}
	if *page != "" { // also after a failure, because earlier sections may have changed
		err = errors.Join(err, writeSummary(*page))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// selectSections disables the sections that only does not name. An empty list keeps all.
func selectSections(sections []section, only string) error {
	if only == "" {
		return nil
	}
	var known []string
	wanted := strings.Split(only, ",")
	for _, s := range sections {
		known = append(known, s.name)
		if !slices.Contains(wanted, s.name) {
			*s.sizes = ""
		}
	}
	for _, name := range wanted {
		if !slices.Contains(known, name) {
			return fmt.Errorf("unknown section %q: choose from %s", name, strings.Join(known, ", "))
		}
	}
	return nil
}

func run(bin string, sections []section, runs int, page string) error {
	if runs < 1 {
		return fmt.Errorf("invalid -runs %d: must be 1 or greater", runs)
	}
	dir, err := os.MkdirTemp("", "assize-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o755); err != nil { // under root, Postgres runs as another user
		return err
	}
	if bin, err = filepath.Abs(bin); err != nil {
		return err
	}
	if err := os.CopyFS(dir, policies); err != nil {
		return err
	}
	for _, s := range sections {
		if *s.sizes == "" {
			continue
		}
		text, err := s.renderTables(dir, bin, runs)
		if err == nil && page != "" {
			err = insertSections(page, sections, map[string]string{s.heading: text})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// renderTables makes and prints the text of a section.
func (s section) renderTables(dir, bin string, runs int) (string, error) {
	if slices.Contains([]string{"stacks", "agents", "migrate", "merge-requests", "bumps", "base-push", "restore"}, s.name) { // they never repeat
		runs = 1
	}
	text := "\n" + describeMachine(runs)
	fmt.Printf("\n## %s\n%s", s.heading, text)
	for _, size := range strings.Split(*s.sizes, ",") {
		n, err := strconv.Atoi(size)
		if err != nil || n < s.least {
			return "", fmt.Errorf("%s: invalid size %q: must be %d or greater", strings.ToLower(s.heading), size, s.least)
		}
		one, err := s.table(dir, bin, n, runs)
		if err != nil {
			return "", err
		}
		fmt.Print(one)
		text += one
	}
	return text, nil
}

// benchPolicies generates a plan of n changes and compares the cost of evaluating it.
func benchPolicies(dir, bin string, n, runs int) (string, error) {
	plan := filepath.Join(dir, "plan.json")
	bytes, err := makePlan(plan, n)
	if err != nil {
		return "", err
	}
	defer os.Remove(plan)
	all, err := policyPrograms(bin, filepath.Join(dir, "policy"), plan, expectedViolations(n))
	if err != nil {
		return "", err
	}
	costs, err := comparePrograms(all, runs)
	if err != nil {
		return "", err
	}
	return costTable(n, bytes, all, costs), nil
}

// The tables stand between these two lines of the page.
const begin, end = "<!-- make bench writes from here -->\n", "<!-- to here -->\n"

// insertSections replaces the page's sections that have the same heading, and keeps the others.
func insertSections(page string, sections []section, made map[string]string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	head, rest, ok := strings.Cut(string(text), begin)
	was, tail, also := strings.Cut(rest, end)
	if !ok || !also {
		return fmt.Errorf("%s lacks the markers %q and %q", page, begin, end)
	}
	kept := map[string]string{}
	for _, part := range strings.Split("\n"+was, "\n## ")[1:] {
		heading, body, _ := strings.Cut(part, "\n")
		kept[heading] = strings.TrimRight(body, "\n") + "\n"
	}
	maps.Copy(kept, made)
	var tables strings.Builder
	for _, s := range sections {
		if body := kept[s.heading]; body != "" {
			fmt.Fprintf(&tables, "\n## %s\n%s", s.heading, body)
		}
	}
	return os.WriteFile(page, []byte(head+begin+tables.String()+"\n"+end+tail), 0o644)
}

// describeMachine describes the machine that the results come from.
func describeMachine(runs int) string {
	model := "unknown processor"
	info, _ := os.ReadFile("/proc/cpuinfo") // elsewhere the processor stays unknown
	for line := range strings.Lines(string(info)) {
		if name, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == "model name" {
			model = strings.TrimSpace(value)
			break
		}
	}
	busy := ""
	idle, total := cpuTicks()
	time.Sleep(time.Second)
	if idleAfter, totalAfter := cpuTicks(); totalAfter > total {
		busy = fmt.Sprintf(" The machine was %d%% idle at the start.", 100*(idleAfter-idle)/(totalAfter-total))
	}
	samples := fmt.Sprintf("Medians of %d runs", runs)
	if runs == 1 {
		samples = "One run"
	}
	return fmt.Sprintf("%s; %d processors (%s), %s/%s, %s.%s\n", samples, runtime.NumCPU(), model, runtime.GOOS, runtime.GOARCH, runtime.Version(), busy)
}

// cpuTicks returns the idle and total processor time since boot, or zeros outside Linux.
// The load average would still show the previous section's work.
func cpuTicks() (idle, total int64) {
	stat, _ := os.ReadFile("/proc/stat")
	var user, nice, system, iowait, irq, softirq, steal int64
	_, _ = fmt.Sscanf(string(stat), "cpu %d %d %d %d %d %d %d %d", &user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal)
	return idle, user + nice + system + idle + iowait + irq + softirq + steal
}

func makePlan(path string, n int) (bytes int64, err error) {
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	if err := writePlan(f, n); err != nil {
		return 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), f.Close()
}

// comparePrograms runs the programs in alternation, so that background load affects them equally.
func comparePrograms(all []program, runs int) ([]cost, error) {
	each := make([][]cost, len(all))
	for run := range runs {
		for i, p := range all {
			if p.once && run > 0 {
				continue
			}
			c, found, err := p.run()
			if err != nil {
				return nil, err
			}
			if !slices.Equal(found, p.want) {
				return nil, fmt.Errorf("%s: wrong results: got %d, want %d: %.300q", p.name, len(found), len(p.want), found)
			}
			each[i] = append(each[i], c)
		}
	}
	costs := make([]cost, len(all))
	for i := range all {
		costs[i] = medianCost(each[i])
	}
	return costs, nil
}

// costTable compares with the decode, the first of all, and with conftest.
func costTable(n int, bytes int64, all []program, costs []cost) string {
	decode := costs[0]
	peer := costs[slices.IndexFunc(all, func(p program) bool { return p.name == "conftest" })]
	var b strings.Builder
	fmt.Fprintf(&b, "\n### %d changes, %.1f MB\n\n", n, float64(bytes)/1e6)
	b.WriteString("| | CPU s | wall s | peak MB | CPU / decode | conftest's CPU / this | conftest's memory / this |\n|---|---:|---:|---:|---:|---:|---:|\n")
	for i, p := range all {
		c := costs[i]
		fmt.Fprintf(&b, "| %s | %.2f | %.2f | %.0f | %.1f | %.1f | %.1f |\n", p.name, c.cpu.Seconds(), c.wall.Seconds(), float64(c.peak)/1e6,
			ratio(c.cpu, decode.cpu), ratio(peer.cpu, c.cpu), ratio(peer.peak, c.peak))
	}
	return b.String()
}

func ratio[T ~int64](a, b T) float64 { return float64(a) / float64(max(b, 1)) }

func (a *awsOptions) addFlags() {
	flag.StringVar(&a.tools, "tools", "tofu,terraform", "comma-separated `TOOLS` for the sections that run a cloud provider")
	flag.IntVar(&a.blockSize, "block", 500, "largest count of one resource block in aws-minimal")
	flag.BoolVar(&a.terragrunt, "terragrunt", true, "include terragrunt in pipeline and chain")
}
