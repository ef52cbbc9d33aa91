package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	apiclient "github.com/assize-iac/assize/api/client"
)

// measureAgainstRelease runs the AWS workloads of a checkout and a server with the last release and with this build.
func measureAgainstRelease(a *awsBench, n, runs int) (text string, err error) {
	release, err := buildBaseline(a.dir, a.bin, headOnlyCommit)
	if err != nil {
		return "", err
	}
	const releaseHome = "release"
	withRelease := strings.NewReplacer(`"$BIN/assize"`, `"$BIN/`+filepath.Base(release)+`"`).Replace
	if err := a.warmCaches(releaseHome, withRelease(warmScript)); err != nil {
		return "", err
	}
	if err := a.warmAssize(); err != nil {
		return "", err
	}

	for _, chain := range []bool{false, true} {
		p := pipeline{awsBench: a, stacks: n, chain: chain}
		title := plural(n, "independent stack")
		if chain {
			title = fmt.Sprint(n, " stacks in a chain")
		}
		table, err := p.compareTable(title, n, []program{
			p.newProgram(headOnlyCommit, releaseHome, withRelease(oneStackAtOnce), false),
			p.newProgram("assize", assizeHome, oneStackAtOnce, false),
		}, runs)
		if err != nil {
			return "", err
		}
		text += table
	}

	units := pipeline{awsBench: a, stacks: n}
	table, err := units.compareTable(plural(n, "independent unit"), n, []program{
		units.assizeOnUnits(headOnlyCommit, releaseHome, withRelease(oneStackAtOnce)),
		units.assizeOnUnits("assize", assizeHome, oneStackAtOnce),
	}, runs)
	if err != nil {
		return "", err
	}
	remote, err := a.compareServers(filepath.Base(release), n, runs)
	return text + table + remote, err
}

// compareServers alternates remote runs between a server of the release and one of this build.
func (a *awsBench) compareServers(release string, n, runs int) (table string, err error) {
	err = a.withServer(release, "auto", nil, func(released *server, releasedAPI *apiclient.Client) error {
		return a.withServer("assize", "auto", nil, func(current *server, currentAPI *apiclient.Client) error {
			before, err := a.ignoring(current).remoteProgram(headOnlyCommit, released, releasedAPI, n)
			if err != nil {
				return err
			}
			after, err := a.ignoring(released).remoteProgram("assize", current, currentAPI, n)
			if err != nil {
				return err
			}
			if err := shareTool(a.tool, released, current); err != nil {
				return err
			}
			table, err = a.compareTable("Remote runs of "+plural(n, "stack"), n, []program{before, after}, runs)
			return err
		})
	})
	return table, err
}

// shareTool makes the second server run the first one's copy of a tool. Resident memory includes a
// program's mapped pages, and the kernel maps up to twice as many of a copy that it cached in large folios.
func shareTool(tool string, first, second *server) error {
	copies, err := fs.Glob(os.DirFS(first.data), "runs/tools/*/"+tool)
	if err != nil {
		return err
	}
	if len(copies) != 1 {
		return fmt.Errorf("%s has %d copies of %s, want 1", first.data, len(copies), tool)
	}

	own := filepath.Join(second.data, copies[0])
	if err := os.Remove(own); err != nil {
		return err
	}
	return os.Link(filepath.Join(first.data, copies[0]), own)
}
