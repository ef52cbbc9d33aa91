package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	remote "github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// measureWeb measures a run page of n changes, a graph of n/10 stacks and a list of 10n stacks.
func measureWeb(dir, bin string, n, runs int, while time.Duration) (_ string, err error) {
	s, err := startServerCommand(exec.Command(filepath.Join(bin, "assize"), "server", "--default-execution-mode=remote", "--run-capacity=0",
		"--tool-mirror=http://localhost:0"), filepath.Join(dir, "web"))
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, s.stop(), os.RemoveAll(s.data)) }()
	var plan, out strings.Builder
	repository := filepath.Join(dir, fmt.Sprint("web-repository-", n))
	if err := writePlan(&plan, n); err != nil {
		return "", err
	}
	if err := newMonorepo(n / 10).checkOut(repository); err != nil {
		return "", err
	}
	// Most of that plan's resources are unchanged, and the page would skip them.
	changes := strings.ReplaceAll(plan.String(), `["no-op"],"before":{`, `["update"],"before":{"revision":1,`)
	browser := exec.Command("node", "e2e/browser/bench.mjs", filepath.Join(bin, "assize"), repository)
	for i := range runs { // a new run each time, so that the server has not cached its diff
		path, err := s.simulatePlan(i, changes)
		if err != nil {
			return "", err
		}
		browser.Args = append(browser.Args, path)
	}
	out.WriteString("\n| | measured | target |\n|---|---:|---:|\n")
	browser.Env, browser.Stdout, browser.Stderr = append(os.Environ(), "ASSIZE_SERVER_URL="+s.url, "ASSIZE_API_KEY="+s.token), &out, os.Stderr
	if err := browser.Run(); err != nil {
		return "", err
	}
	err = s.measureStackPage(&out, 10*n, while)
	return out.String(), err
}

// simulatePlan plays the runner of a new run with this plan JSON, and returns the path of its page.
func (s *server) simulatePlan(i int, planJSON string) (string, error) {
	ctx := context.Background()
	database, err := s.databaseURL("postgres")
	if err != nil {
		return "", err
	}
	store, err := postgres.Open(ctx, database)
	if err != nil {
		return "", err
	}
	defer store.Close()
	c, name := s.newClient(), fmt.Sprint("large-", i)
	stack, err := c.createStack(organisation, name)
	if err != nil {
		return "", err
	}
	started, err := c.startRun(stack, map[string]string{"main.tf": smallStack})
	if err != nil {
		return "", err
	}
	for _, files := range [][]remote.File{{remote.FileDependencies, remote.FilePlan}, {remote.FilePlanJSON}} {
		r, a, err := c.claimRunner(store, 1000)
		if err != nil {
			return "", err
		}
		_, err = store.ChangeAttempt(ctx, a, func(r *postgres.Run, _ remote.Actor) error {
			r.Tool, r.AutoApply = api.Tool{Name: "tofu", Version: "1.12.6", Digest: "simulated"}, false
			return nil
		})
		for _, f := range files {
			_, errPut := r.callAPI("PUT", "/runner/files/"+string(f), func() io.Reader { return strings.NewReader(planJSON) }, int64(len(planJSON)))
			err = cmp.Or(err, errPut)
		}
		_, errEnd := r.post("/runner/result", `{"outcome":"succeeded","changes":true}`)
		releaseErr := store.ReleaseAttempt(ctx, a)
		if err := cmp.Or(err, errEnd, releaseErr); err != nil {
			return "", err
		}
	}
	return "/app/" + organisation + "/" + name + "/runs/" + started.ID, nil
}

func (s *server) measureStackPage(out io.Writer, n int, while time.Duration) error {
	if err := s.fillStacks(n); err != nil {
		return err
	}
	c, path := s.newClient(), "/orgs/"+organisation+"/stacks"
	c.http.Jar, _ = cookiejar.New(nil) // never fails
	response, err := c.http.PostForm(s.url+"/login", url.Values{"token": {s.token}, "next": {path}})
	if err != nil {
		return err
	}
	response.Body.Close()
	for _, kind := range [][2]string{{"Page", "?after=%d"}, {"Search", "?q=-%02x"}} {
		i := 0
		cell, err := driveLoad(1, while, func(int) error {
			i++
			page, err := c.get(path + fmt.Sprintf(kind[1], i%min(n, 256)))
			if err == nil && !strings.Contains(string(page), path+"/") {
				return errors.New("the page lists no stack")
			}
			return err
		})
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "| %s of %d stacks, p99 | %.1f ms | under 50 ms |\n", kind[0], n, milliseconds(cell.p99))
	}
	return nil
}
