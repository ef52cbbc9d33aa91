package statemove

import (
	"slices"
	"strings"
	"unicode"
)

// A site holds the evidence about which environment, such as dev or prod, a stack belongs to.
type site struct {
	instance   string
	configured string   // the environment that a setting names, or ""
	stages     []string // the usual environment names found in that setting, or else in the stack's path
}

// unnamedEnvironment is the environment of a stack without an instance or a setting.
const unnamedEnvironment = "default"

func newSite(key, environment string) site {
	dir, instance, _ := strings.Cut(key, ":")
	s := site{instance: instance}
	if environment != unnamedEnvironment && environment != instance {
		s.configured = environment
	}
	if s.stages = findStages(s.configured); len(s.stages) == 0 {
		s.stages = findStages(dir)
	}
	return s
}

// mayShareEnvironment reports whether two stacks may belong to one environment. It is false only if something tells their
// environments apart, so objects can move from network to prod/network, and from prod/app to prod/test-runner.
func (s site) mayShareEnvironment(other site) bool {
	switch {
	case s.instance != other.instance:
		return false
	case s.configured != "" && other.configured != "":
		return s.configured == other.configured
	}
	return s.includesStages(other) || other.includesStages(s)
}

func (s site) includesStages(other site) bool {
	return !slices.ContainsFunc(other.stages, func(stage string) bool { return !slices.Contains(s.stages, stage) })
}

// stageWords maps the usual names of environments to one spelling.
var stageWords = map[string]string{
	"dev": "dev", "develop": "dev", "development": "dev",
	"test": "test", "testing": "test", "tst": "test",
	"qa": "qa", "uat": "uat", "sandbox": "sandbox",
	"stage": "staging", "staging": "staging", "stg": "staging",
	"nonprod": "nonprod", "nonproduction": "nonprod", "preprod": "preprod", "preproduction": "preprod",
	"prd": "prod", "prod": "prod", "production": "prod",
}

// RankEnvironment returns the usual position of an environment's name in a pipeline, from 1, or 0 for any other word.
// A sandbox is last, so that no job waits for its approval.
func RankEnvironment(name string) int {
	return slices.Index([]string{"dev", "test", "qa", "uat", "staging", "preprod", "prod", "sandbox"}, stageWords[name]) + 1
}

// findStages returns the environments that a path suggests. It finds the usual names, as in live/dev/data or data-prod2, and
// any other directory directly below envs or environments.
func findStages(dir string) (stages []string) {
	joined := strings.NewReplacer("non-prod", "nonprod", "non_prod", "nonprod", "pre-prod", "preprod", "pre_prod", "preprod")
	parent := ""
	for segment := range strings.SplitSeq(joined.Replace(strings.ToLower(dir)), "/") {
		before := len(stages)
		for word := range strings.FieldsFuncSeq(segment, unicode.IsPunct) {
			name := strings.TrimRightFunc(word, unicode.IsDigit)
			if stage := stageWords[name]; stage != "" {
				stages = append(stages, stage+word[len(name):])
			}
		}
		if len(stages) == before && hasWord("environments envs", parent) && !hasWord("common global shared", segment) {
			stages = append(stages, segment)
		}
		parent = segment
	}
	return stages
}
