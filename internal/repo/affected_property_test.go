//go:build integration

package repo_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

var repositories = flag.Int("repositories", 3, "number of repositories that TestAffectedAgainstTofu generates")

// pathForms are ways to write the directory shared/NAME. UP leads to the root.
var pathForms = []string{
	`"${path.module}/UP/shared/NAME"`,
	`format("%s/../shared/%s", path.root, "NAME")`,
	`abspath(join("/", [path.cwd, "..", "shared", "NAME"]))`,
	`{ for n in ["NAME", "x"] : n => "../shared/${n}" }["NAME"]`,
	`"../shared/${base64decode(base64encode("NAME"))}"`, // unknown to the scan
	`cidrhost("10.0.0.0/8", 1) == "" ? "../shared/x" : "../shared/NAME"`,
	`"../links/NAME"`,
}

// readForms are ways to read the file a.md in the directory DIR.
var readForms = []string{
	`try(file("${DIR}/a.md"), "none")`,
	`fileexists("${DIR}/a.md") ? filesha256("${DIR}/a.md") : ""`,
	`{ for f in fileset(DIR, "**/*.md") : f => filemd5("${DIR}/${f}") }`,
	`templatefile("../nested.tftpl", { dir = DIR })`,
}

// stateForms are ways to write the state of the stack NAME.
var stateForms = []string{
	`"../NAME/terraform.tfstate"`,
	`format("%s/../%s/terraform.tfstate", path.cwd, coalesce("", "NAME"))`,
	`"${base64decode("Li4=")}/NAME/terraform.tfstate"`, // a probable edge
}

type generatedRepo struct {
	*testing.T
	random *rand.Rand
	root   string
	stacks []string // in dependency order
	edits  []func() string
}

// TestAffectedAgainstTofu changes one file at a time in random repositories. Every
// stack whose real plan has changes must be in the affected set.
func TestAffectedAgainstTofu(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	var edits, changed, spared int
	for seed := range *repositories {
		g := &generatedRepo{T: t, random: rand.New(rand.NewPCG(uint64(seed), 1)), root: t.TempDir(), stacks: []string{"net", "db", "app"}}
		g.generateFiles()
		for _, i := range g.random.Perm(len(g.edits))[:5] {
			g.run(".", nil, "git", "add", "-A")
			g.run(".", nil, "git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", "commit", "--allow-empty", "-qm", "base")
			name := g.edits[i]()
			edits++
			r, err := repo.Open(t.Context(), g.root)
			g.check(err)
			affected, err := r.AffectedKeys(t.Context(), "main")
			g.check(err)
			spared += len(g.stacks) - len(affected)
			for _, dir := range g.stacks {
				if !g.applyStack(dir) {
					continue
				}
				changed++
				if !slices.Contains(affected, stack.Key{Path: dir}) {
					t.Errorf("seed %d: %s changes the plan of %s, but only %v are affected", seed, name, dir, affected)
				}
			}
		}
	}
	t.Logf("%d edits, %d changed plans, %d unaffected stacks", edits, changed, spared)
	if changed == 0 || spared == 0 {
		t.Error("the edits must change some plans and leave some stacks unaffected")
	}
}

func (g *generatedRepo) generateFiles() {
	g.run(".", nil, "git", "init", "-qb", "main")
	g.writeFile(".gitignore", ".terraform\n*.tfstate*\n")
	g.writeFile("nested.tftpl", `${try(file("${dir}/a.md"), "none")}`)
	g.writeEditable("assize.yaml", `{var_files: ["../vars/{{ .Name }}.tfvars"], env: {TF_VAR_e: '{{ if eq .Name "`+g.pickOne(g.stacks)+`" }}OLD{{ end }}'}}`)
	g.check(os.Symlink("shared", filepath.Join(g.root, "links")))
	for i, name := range g.stacks {
		g.writeEditable("vars/"+name+".tfvars", `v = "OLD"`)
		g.writeEditable("shared/"+name+"/a.md", "OLD")
		g.writeFile("shared/"+name+"/keep", "")
		g.edits = append(g.edits,
			func() string { return g.writeFile("shared/"+name+"/sub/b.md", "added") },
			func() string {
				g.check(os.Remove(filepath.Join(g.root, "shared", name, "a.md")))
				return "deleting shared/" + name + "/a.md"
			})
		dir := func(up string) string {
			return strings.NewReplacer("UP", up, "NAME", g.pickOne(g.stacks)).Replace(g.pickOne(pathForms))
		}
		read := func(dir string) string { return strings.ReplaceAll(g.pickOne(readForms), "DIR", dir) }
		main := "terraform {\nbackend \"local\" {}\n}\nvariable \"v\" {}\nvariable \"e\" {}\nlocals { dir = " + dir("..") + " }\n"
		value := read("local.dir")
		if g.random.IntN(3) > 0 {
			g.writeEditable("modules/"+name+"/main.tf", fmt.Sprintf("variable \"dir\" {}\nlocals { dir = %s }\noutput \"o\" { value = [\"OLD\", %s] }\n",
				dir("../.."), read(g.pickOne([]string{"var.dir", "local.dir"}))))
			main += "module \"m\" {\nsource = \"../modules/" + name + "\"\nfor_each = { k = local.dir }\ndir = each.value\n}\n"
			value = "module.m"
		}
		if i > 0 && g.random.IntN(2) == 0 {
			state := strings.ReplaceAll(g.pickOne(stateForms), "NAME", g.pickOne(g.stacks[:i]))
			main += "data \"terraform_remote_state\" \"r\" {\nbackend = \"local\"\nconfig = { path = " + state + " }\n}\n"
			value += ", data.terraform_remote_state.r.outputs"
		}
		g.writeFile(name+"/main.tf", main+"output \"o\" { value = jsonencode([var.v, var.e, "+value+"]) }\n")
	}
	for _, dir := range g.stacks {
		g.runTofu(dir, nil, "init")
		g.applyStack(dir)
	}
}

// applyStack reports whether the stack's plan had changes. Applying lets its readers see them.
func (g *generatedRepo) applyStack(dir string) bool {
	cfg, err := repo.Settings(g.root)
	g.check(err)
	e, _, err := cfg.Effective(stack.Key{Path: dir})
	g.check(err)
	env := []string{"TF_VAR_e=" + e.EnvFor(settings.Plan)["TF_VAR_e"]}
	return !strings.Contains(g.runTofu(dir, env, "apply", "-auto-approve", "-no-color", "-var-file="+e.VarFiles[0]), "No changes.")
}

func (g *generatedRepo) runTofu(dir string, env []string, args ...string) string {
	bin, err := tooltest.Join("tofu")
	g.check(err)
	return g.run(dir, env, bin, args...)
}

func (g *generatedRepo) run(dir string, env []string, program string, args ...string) string {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = filepath.Join(g.root, dir), append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		g.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func (g *generatedRepo) writeEditable(name, text string) {
	g.writeFile(name, text)
	g.edits = append(g.edits, func() string { return g.writeFile(name, strings.ReplaceAll(text, "OLD", "NEW")) })
}

func (g *generatedRepo) writeFile(name, text string) string {
	g.check(os.MkdirAll(filepath.Join(g.root, filepath.Dir(name)), 0o755))
	g.check(os.WriteFile(filepath.Join(g.root, name), []byte(text), 0o644))
	return name
}

func (g *generatedRepo) pickOne(options []string) string { return options[g.random.IntN(len(options))] }

func (g *generatedRepo) check(err error) {
	g.Helper()
	if err != nil {
		g.Fatal(err)
	}
}
