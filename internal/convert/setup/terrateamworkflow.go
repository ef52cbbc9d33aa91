package setup

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

type terrateamWorkflow struct {
	Query       string `yaml:"tag_query"`
	Version     string `yaml:"terraform_version"`
	Plan, Apply []terrateamStep
	Engine      terrateamEngine
	Environment string
	CDKTF       bool
	Terragrunt  bool // ignored: a Terragrunt unit is recognised by its files
}

type terrateamHooks struct{ Pre, Post []terrateamStep }

type terrateamEngine struct {
	Name, Version string
	Tool          string `yaml:"tf_cmd"`
	ToolVersion   string `yaml:"tf_version"`
}

type terrateamStep struct {
	Type, Name, Method string
	Cmd                []string
	Env                map[string]string
	Sensitive          bool
	Gate               any
	ExtraArgs          []string                `yaml:"extra_args"`
	IgnoreErrors       bool                    `yaml:"ignore_errors"`
	OnError            []struct{ Type string } `yaml:"on_error"`

	line int
}

func (s *terrateamStep) UnmarshalYAML(n *yaml.Node) error {
	type plain terrateamStep
	s.line = n.Line
	return n.Decode((*plain)(s))
}

// describeWorkflow gives a project the hooks and the first matching workflow, and returns that one's index or -1.
func (c terrateamConfig) describeWorkflow(ds *dirspace) int {
	at := slices.IndexFunc(c.Workflows, func(w terrateamWorkflow) bool {
		matches, known := ds.evaluateQuery("workflows", w.Query, ds)
		if !known {
			ds.rule.unknown = true
			ds.doubt("a tag query that is not converted may choose its workflow")
		}
		return matches
	})
	var w terrateamWorkflow
	if at >= 0 {
		w = c.Workflows[at]
	}

	c.describeEngine(ds.project, w)
	if w.Environment != "" {
		ds.rule.unknown = true
		ds.skip("the reviewers and secrets of the GitHub environment " + w.Environment + " no longer apply; set its variables on the server")
	}

	base := ds.source.base
	ds.workflow = workflow{
		file:      ds.source.file,
		variables: map[string]string{"TERRATEAM_DIR": relativePath(base, ds.Dir), "TERRATEAM_WORKSPACE": ds.Workspace, "TERRATEAM_ROOT": relativePath(ds.Dir, base)},
		stages: map[string]stage{
			"plan":  c.buildStage(ds.project, "plan", c.Hooks.Plan, w.Plan),
			"apply": c.buildStage(ds.project, "apply", c.Hooks.Apply, w.Apply),
		},
	}
	return at
}

func (c terrateamConfig) describeEngine(p *project, w terrateamWorkflow) {
	if w.Engine.Name == "" && w.Version != "" {
		w.Engine = terrateamEngine{Name: "terraform", Version: w.Version}
	}

	p.tool, p.version = "terraform", c.DefaultVersion
	for _, e := range []terrateamEngine{c.Engine, w.Engine} {
		switch e.Name {
		case "":
		case "terraform", "tofu":
			p.tool, p.version = e.Name, cmp.Or(e.Version, p.version)
		case "terragrunt":
			p.tool, p.version = cmp.Or(toolName().FindString(e.Tool), p.tool), cmp.Or(e.ToolVersion, p.version)
			if requiresOldTerragrunt(e.Version) {
				p.skip("engine.version " + describeOldPin(e.Version))
			} else if e.Version != "" {
				p.skip("engine.version pins Terragrunt; set terragrunt.version, to 1.0 or later")
			}
		}
	}

	p.unsupported = w.CDKTF || !slices.Contains([]string{"", "terraform", "tofu", "terragrunt"}, cmp.Or(w.Engine.Name, c.Engine.Name))
	if p.version == "latest" {
		p.version = ""
	}
}

func (c terrateamConfig) buildStage(p *project, name string, hooks terrateamHooks, own []terrateamStep) stage {
	if own == nil {
		own = []terrateamStep{{Type: name}}
	}

	steps := []step{}
	add := func(hook string, list []terrateamStep) {
		for _, t := range list {
			if t.Type == "gates" || t.Gate != nil || len(t.OnError) > 0 {
				p.rule.unknown = true
				p.skip("its gates ask for approvals; use a check or policy with enforcement: soft_mandatory")
			}
			steps = append(steps, t.buildSteps(hook)...)
		}
	}
	add("pre-"+name, slices.Concat(c.Hooks.All.Pre, hooks.Pre))
	add("", own)
	add("post-"+name, slices.Concat(hooks.Post, c.Hooks.All.Post))
	return stage{Steps: steps}
}

// buildSteps converts a Terrateam step, and returns it preceded by the steps that set its variables. hook is "" for a
// step of a workflow.
func (t terrateamStep) buildSteps(hook string) (steps []step) {
	s := step{kind: t.Type, line: t.line}
	s.options.Name, s.options.ExtraArgs, s.options.Command = t.Name, t.ExtraArgs, joinArguments(t.Cmd)

	switch t.Type {
	case "init", "plan", "apply":
		for _, name := range slices.Sorted(maps.Keys(t.Env)) {
			variable := newEnvStep(t.line, name, t.Env[name])
			variable.expands = true
			steps = append(steps, variable)
		}
	case "env":
		if t.Method == "source" {
			s.kind = "multienv"
		} else if len(t.Cmd) == 2 && t.Cmd[0] == "echo" && !t.Sensitive { // in Terrateam, "echo VALUE" sets a constant
			s = newEnvStep(t.line, t.Name, t.Cmd[1])
			s.expands = true
		}
	case "run":
		if hook != "" {
			s.advice = "custom hook; move it to .assize/hooks/" + hook + ".sh, which runs in each stack's directory, or under checks if it must block" + withoutStateChanges
		}
		if t.Env != nil {
			s.keys = []string{"env"}
		}
		if t.IgnoreErrors {
			s.options.Command += " || true"
		}
	case "oidc":
		s.advice = "oidc step; " + credentialsAdvice
	case "checkov":
		s.advice = "checkov no longer blocks; add it under checks"
	case "conftest", "opa":
		s.advice = t.Type + " no longer blocks; list its Rego under policies"
	}
	return append(steps, s)
}

// joinArguments returns a command line in which a shell finds the same words.
func joinArguments(args []string) string {
	words := slices.Clone(args)
	for i, word := range words {
		if word == "" || strings.ContainsAny(word, " \t\n\"'\\`;&|<>()*?[#~") {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}
