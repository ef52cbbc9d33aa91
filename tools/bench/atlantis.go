package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"
)

var atlantisProgram = flag.String("atlantis", "", "`PROGRAM` of Atlantis, for the section of that name")

// serverFigures are the results of one new server.
type serverFigures struct {
	firstPlan, unlockedPush, tinyStacks, workflows, idle cost

	requests int   // to the forge, during the workflows
	memory   int64 // bytes, after all runs
}

// An atlantisRow is one row of the comparison. A target is for Assize's figure divided by that of Atlantis.
type atlantisRow struct {
	work, measure, unit string
	target              float64 // 0 for none
	value               func(serverFigures) float64
}

func (r atlantisRow) label() string { return r.work + ": " + r.unit }

const atlantisHeading, atlantisRatio = "Beside Atlantis", "Assize / Atlantis"

// listAtlantisHeadlines returns the summary's rows for the comparisons that have a target, with the ten stacks of make bench.
func listAtlantisHeadlines() (all []headline) {
	for _, r := range listAtlantisRows(10) {
		if r.target > 0 {
			all = append(all, headline{work: r.work, measure: r.measure, baseline: "Atlantis", target: r.target,
				section: atlantisHeading, table: "OpenTofu", row: r.label(), column: atlantisRatio})
		}
	}
	return all
}

func listAtlantisRows(stacks int) []atlantisRow {
	return []atlantisRow{
		{"A new server's first AWS plan", "time", "wall s", 1, func(f serverFigures) float64 { return f.firstPlan.wall.Seconds() }},
		{"A later push without a lock file", "CPU", "CPU s", 0.3, func(f serverFigures) float64 { return f.unlockedPush.cpu.Seconds() }},
		{fmt.Sprintf("%d tiny stacks, push to comment", stacks), "time", "wall s", 0.7, func(f serverFigures) float64 { return f.tinyStacks.wall.Seconds() }},
		{"Four tiny workflows", "CPU", "CPU s", 2, func(f serverFigures) float64 { return f.workflows.cpu.Seconds() }},
		{"Four tiny workflows", "forge requests", "requests", 1.3, func(f serverFigures) float64 { return float64(f.requests) }},
		{"The idle minute after those runs", "CPU", "CPU s", 0, func(f serverFigures) float64 { return f.idle.cpu.Seconds() }},
		{"Memory after that minute, with any database", "memory", "MB", 0, func(f serverFigures) float64 { return float64(f.memory) / 1e6 }},
	}
}

// measureAgainstAtlantis gives new servers of both kinds the same pull requests on Gitea. n is the number of tiny stacks.
func measureAgainstAtlantis(a *awsBench, n, runs int) (string, error) {
	if *atlantisProgram == "" {
		return "", errors.New("this section needs the path of Atlantis: make bench ONLY=atlantis ATLANTIS=PROGRAM")
	}
	if err := requireOnlyLoopback(); err != nil {
		return "", err
	}
	if err := a.warmEmulator(); err != nil {
		return "", err
	}
	contenders := []contender{newAtlantis(*atlantisProgram), newAssize()}
	figures := make([][]serverFigures, len(contenders))
	for run := range runs {
		for i, c := range contenders {
			f, err := measureNewServer(a, c, n, run == 0)
			if err != nil {
				return "", fmt.Errorf("%s: %w", c.name, err)
			}
			if run > 0 {
				f.idle, f.memory = figures[i][0].idle, figures[i][0].memory
			}
			fmt.Fprintf(os.Stderr, "%s: %+v\n", c.name, f) // each takes minutes
			figures[i] = append(figures[i], f)
		}
	}

	text := "\n### " + a.title + "\n\n| | Atlantis | Assize | " + atlantisRatio + " |\n|---|---:|---:|---:|\n"
	for _, row := range listAtlantisRows(n) {
		theirs, ours := row.medianOf(figures[0]), row.medianOf(figures[1])
		quotient := ""
		if row.target > 0 {
			quotient = fmt.Sprintf("%.2f", ours/theirs)
		}
		text += fmt.Sprintf("| %s | %.3g | %.3g | %s |\n", row.label(), theirs, ours, quotient)
	}
	return text, nil
}

func (r atlantisRow) medianOf(all []serverFigures) float64 {
	var values []float64
	for _, f := range all {
		values = append(values, r.value(f))
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// requireOnlyLoopback keeps a program that is not part of this project off the network.
func requireOnlyLoopback() error {
	interfaces, err := net.Interfaces()
	for _, i := range interfaces {
		if i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 {
			return fmt.Errorf("the network interface %s is up: run this section under tools/loopback-only", i.Name)
		}
	}
	return err
}

// warmEmulator makes moto load its services, which the first server should not pay for.
func (a *awsBench) warmEmulator() error {
	_, errEC2 := a.aws.Query("ec2", "Action=DescribeVpcs")
	_, errSTS := a.aws.Query("sts", "Action=GetCallerIdentity")
	return cmp.Or(errEC2, errSTS)
}

// measureNewServer also measures the idle minute and the memory after it, if waits is set.
func measureNewServer(a *awsBench, c contender, stacks int, waits bool) (f serverFigures, err error) {
	r, stop, err := startRace(a, c)
	if err != nil {
		return f, err
	}
	defer stop()

	aws := r.newPull("aws", 1)
	main := a.backendBlock(1) + vpcConfiguration(1, `"first"`)
	f.firstPlan = aws.push(map[string]string{"s1/main.tf": main, "s1/.terraform.lock.hcl": a.lock}, c.planned)
	f.unlockedPush = aws.push(map[string]string{"s1/main.tf": strings.Replace(main, "first", "second", 1), "s1/.terraform.lock.hcl": ""}, c.planned)

	many := r.newPull("many", stacks)
	many.push(many.tinyFiles(`input = "first"`), c.planned)
	f.tinyStacks = many.push(many.tinyFiles(`input = "second"`), c.planned)

	one := r.newPull("one", 1)
	before := len(r.listRequests())
	f.workflows = r.measure(one.runWorkflows)
	f.requests = len(r.listRequests()) - before

	if r.err == nil && waits {
		f.idle = r.measure(func() { time.Sleep(time.Minute) })
		f.memory = proportionalMemory(r.pid)
	}
	return f, r.err
}

// runWorkflows makes a plan, a second push, a plan error with its fix, and an apply.
func (p *racePull) runWorkflows() {
	p.push(p.tinyFiles(`input = "first"`), p.planned)
	p.push(p.tinyFiles(`input = "second"`), p.planned)
	p.push(p.tinyFiles(`misspelt = "third"`), func(comment, _ string, _ int) bool { return strings.Contains(comment, "Unsupported argument") })
	p.push(p.tinyFiles(`input = "third"`), p.planned)
	p.awaitComment(func() { p.call("POST /issues/1/comments", map[string]any{"body": p.name + " apply"}, nil) }, p.applied)
	if state := p.states.read("/" + p.repository + "/s0"); !strings.Contains(state, "third") {
		p.err = cmp.Or(p.err, fmt.Errorf("the state lacks the last change: %.500q", state))
	}
}

// proportionalMemory returns the bytes that a process and its descendants hold, with shared pages counted once.
func proportionalMemory(pid int) (bytes int64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid)) // a process that has ended holds nothing
	if _, rest, ok := strings.Cut(string(text), "\nPss:"); ok {
		_, _ = fmt.Sscan(rest, &bytes)
		bytes *= 1024
	}
	for _, child := range childProcesses(pid) {
		bytes += proportionalMemory(child)
	}
	return bytes
}
