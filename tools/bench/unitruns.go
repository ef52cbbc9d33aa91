package main

import (
	"errors"
	"fmt"
)

// measureUnitRuns compares Assize with terragrunt run --all on the same n units, first independent and then in a chain.
func measureUnitRuns(a *awsBench, n, runs int) (text string, err error) {
	if err := errors.Join(a.warmBare(), a.warmAssize()); err != nil {
		return "", err
	}
	for _, chain := range []bool{false, true} {
		p, title := pipeline{awsBench: a, stacks: n, chain: chain}, fmt.Sprint(n, " independent units")
		if chain {
			title = fmt.Sprint(n, " units in a chain")
		}
		table, err := p.compareTable(title, n, []program{p.runAll(), p.assizeOnUnits()}, runs)
		if err != nil {
			return "", err
		}
		text += table
	}
	return text, nil
}

func (p pipeline) assizeOnUnits() program {
	out := p.newProgram("assize", assizeHome, `export ASSIZE_TERRAGRUNT_BIN="$BIN/e2e/terragrunt-1.0"; `+oneStackAtOnce, true)
	files, _ := p.repositoryFiles(true)
	files["assize.yaml"] += "terragrunt:\n  enabled: true\n"
	out.before = func() error { return p.checkOut(assizeHome, files) }
	return out
}
