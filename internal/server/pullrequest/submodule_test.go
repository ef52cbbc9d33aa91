//go:build integration

package pullrequest_test

import (
	"fmt"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

func gitmodules(dir, url string) string {
	return fmt.Sprintf("[submodule %q]\n\tpath = %s\n\turl = %s\n", dir, dir, url)
}

func (w *world) allow(sources ...string) {
	w.t.Helper()
	ask[v1.RepositorySources](w, v1.ChangeRepositorySources{Repository: w.repository, Allow: sources})
}

const callsModule = `module "m" { source = "../vendor/modules/inner" }`

func TestSubmodules(t *testing.T) {
	w := newWorld(t, nil)
	inner, outer := w.gh.Repository("other/inner"), w.gh.Repository("acme/modules")
	host, _, _ := strings.Cut(w.gh.Host, ":")
	publish := func(value string) string {
		nested := inner.Commit("main", files{"main.tf": "# " + value})
		return githubtest.Submodule(outer.Commit("main", files{"inner": githubtest.Submodule(nested), "cache/main.tf": stackFile("c1", ""),
			".gitmodules": gitmodules("inner", "git@"+host+":other/inner.git")}))
	}
	change := files{"vendor/modules": publish("one"), ".gitmodules": gitmodules("vendor/modules", "../modules.git"), "dns/module.tf": callsModule}
	p := w.open("add", change)
	p.shows("assize repo allow acme/infra acme/modules")
	p.checks(forge.Failure, forge.Failure)
	w.allow("acme/*")
	p.say("ann", "assize plan")
	p.shows("vendor/modules/inner", "assize repo allow acme/infra other/inner")
	w.allow("other/inner")
	p.say("ann", "assize plan")
	p.shows("vendor/modules/cache", "dns")
	p.checks(forge.Success, forge.Pending)

	w.Commit("main", change)
	bump := w.open("bump", files{"vendor/modules": publish("two")})
	bump.checks(forge.Success, forge.Pending)
	var keys []string
	for _, s := range bump.rollout().Stacks {
		keys = append(keys, s.Key)
	}
	if got := strings.Join(keys, " "); got != "dns vendor/modules/cache" {
		t.Errorf("a bump affects %s", got)
	}

	bump.push(files{"vendor/modules": githubtest.Submodule(strings.Repeat("1", 40))})
	bump.shows("commit 111111111111 is not in", "push the submodule's commit")
	bump.push(files{".gitmodules": change[".gitmodules"] + "\tupdate = none\n"})
	bump.shows(`dns uses "vendor/modules/inner"`, "skips")

	ask[v1.RepositorySources](w, v1.ChangeRepositorySources{Repository: w.repository, Disallow: []string{"acme/*"}})
	p = w.open("later", setNet("n2"))
	p.shows("assize repo allow acme/infra acme/modules")
	w.ok(w.store.HintSubject(t.Context(), w.repository, v1.RolloutDrift))
	w.until("a failed drift check", func() (any, bool) {
		all := ask[v1.Page[v1.Rollout]](w, v1.ListRollouts{Repository: w.repository, Kind: v1.RolloutDrift}).Items
		return all, len(all) == 1 && strings.Contains(all[0].Error, "assize repo allow")
	})
}

func TestIncompleteDefaultBranch(t *testing.T) {
	w := newWorld(t, nil)
	w.allow("acme/*")
	w.Commit("main", files{"gone": githubtest.Submodule(strings.Repeat("1", 40)), ".gitmodules": gitmodules("gone", "../gone.git")})
	repair := files{"gone": "", ".gitmodules": ""}
	p := w.open("repair", repair)
	p.checks(forge.Success, forge.Success)
	// The missing submodule could hold policies.
	p.push(setDNS("d2"))
	p.shows("on the default branch", "404 Not Found")
}
