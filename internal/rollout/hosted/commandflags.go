package hosted

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

type word struct {
	text   string
	quoted bool
}

// splitWords splits a line at spaces outside quotes. Unlike in a shell nothing is expanded,
// an apostrophe inside a word is text, and the quotes of an index such as ["a"] stay.
func splitWords(line string) (words []word, err error) {
	var text strings.Builder
	var quote rune
	var quoted bool
	next := 0 // index of the first byte that has not been read
	for i, r := range line + " " {
		if i < next {
			continue
		}
		rest := line[i:]
		startsValue := text.Len() == 0 || strings.HasSuffix(text.String(), "=")
		switch {
		case quote != '\'' && strings.HasPrefix(rest, `\"`):
			text.WriteByte('"')
			next = i + 2
		case quote != '\'' && strings.HasPrefix(rest, `["`) && strings.Contains(rest[2:], `"]`):
			next = i + 2 + strings.Index(rest[2:], `"]`) + 2
			text.WriteString(line[i:next])
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && startsValue && strings.ContainsRune("'\"`“", r):
			quote = r
			quoted = true
			if r == '“' { // a phone's keyboard types curly quotes, whose closing quote is a different character
				quote = '”'
			}
		case quote == 0 && unicode.IsSpace(r):
			if text.Len() > 0 || quoted {
				words = append(words, word{text.String(), quoted})
			}
			text.Reset()
			quoted = false
		default:
			text.WriteRune(r)
		}
	}
	if quote != 0 {
		return nil, problem.New(api.Invalid, "the closing quote %c is missing", quote)
	}
	return words, nil
}

// commandFlags lists the verbs that accept each flag. An empty list means that every verb accepts the flag.
var commandFlags = map[string][]string{
	"d": {}, "dir": {}, "p": {}, "project": {}, "w": {}, "workspace": {},
	"target":              {VerbPlan, VerbDestroy},
	"replace":             {VerbPlan},
	"destroy":             {VerbPlan},
	"auto-merge-disabled": {VerbApply},
	"release":             {VerbPlan, VerbApply},
	"environment":         {VerbPlan, VerbApply, VerbUnlock, VerbOverride, VerbSkip, VerbReset},
	"skip":                {VerbPlan, VerbApply, VerbDestroy, VerbUnlock, VerbOverride, VerbSkip},
	"reason":              {VerbOverride, VerbSkip}, "justification": {VerbOverride}, "policy": {VerbOverride}, "for": {VerbOverride},
}

// flagAlternatives maps flags of the tools and of Atlantis to their Assize equivalents.
var flagAlternatives = map[string]string{
	"target":            "plan it first, then apply: assize plan STACK -target=ADDRESS",
	"replace":           "plan it first, then apply: assize plan STACK -replace=ADDRESS",
	"destroy":           "plan it first, then apply: assize destroy STACK",
	"var":               "put the value in a file under var_files in the stack's .assize.yaml",
	"var-file":          "list the file under var_files in the stack's .assize.yaml",
	"lock":              "set tool_options.lock in the stack's .assize.yaml",
	"lock-timeout":      "set tool_options.lock_timeout in the stack's .assize.yaml",
	"parallelism":       "set tool_options.parallelism in the stack's .assize.yaml",
	"refresh":           "set tool_options.refresh in the stack's .assize.yaml",
	"exclude":           "set tool_options.exclude in the stack's .assize.yaml",
	"upgrade":           "set tool_options.upgrade in the stack's .assize.yaml",
	"auto-merge-method": "set the method in assize.yaml",
	"verbose":           "leave it out; the comment links to each run's full log",
	"force":             "leave it out; no command asks for confirmation",
	"auto-approve":      "leave it out; no command asks for confirmation",
}

// readFlags parses the flags, which may have one dash or two, and returns the other words. A bare -- does not
// end the flags, because Atlantis users write it before the tool's flags.
func (c *Command) readFlags(words []word) (operands []string, err error) {
	for i := 0; i < len(words); i++ {
		w := words[i]
		if !strings.HasPrefix(w.text, "-") || (w.quoted && c.Verb == VerbImport) {
			operands = append(operands, w.text)
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimLeft(w.text, "-"), "=")
		switch {
		case w.text == "--":
			continue
		case name == "h" || name == "help":
			c.Verb = VerbHelp
			return nil, nil
		}
		if err := c.checkFlag(name); err != nil {
			return nil, err
		}
		if !hasValue && (name == "destroy" || name == "auto-merge-disabled") {
			value = "true"
		} else if !hasValue && i+1 < len(words) {
			i++
			value = words[i].text
		}
		if err := c.setFlag(name, value); err != nil {
			return nil, err
		}
	}
	return operands, nil
}

func (c *Command) checkFlag(name string) error {
	verbs, known := commandFlags[name]
	switch {
	case known && (len(verbs) == 0 || slices.Contains(verbs, c.Verb)):
		return nil
	case flagAlternatives[name] != "":
		return problem.New(api.Invalid, "this command has no flag -%s", name).WithHint("%s", flagAlternatives[name])
	case known:
		return problem.New(api.Invalid, "this command has no flag -%s", name)
	case c.Verb == VerbImport:
		return problem.New(api.Invalid, "unknown flag %.40q", name).WithHint("put quotes around an ID that starts with a dash")
	}
	return problem.New(api.Invalid, "unknown flag %.40q%s", name, strict.Near(name, slices.Sorted(maps.Keys(commandFlags))))
}

func (c *Command) setFlag(name, value string) error {
	if value == "" {
		return problem.New(api.Invalid, "the flag -%s needs a value", name)
	}
	var single *string
	switch name {
	case "skip":
		c.Except = append(c.Except, cleanStackName(value))
	case "environment":
		c.Environments = append(c.Environments, value)
	case "release":
		number, err := strconv.ParseUint(strings.TrimLeft(value, "#!"), 10, 31)
		if err != nil {
			return problem.New(api.Invalid, "invalid --release %.20q: must be the number of a pull request", value)
		}
		c.Releases = append(c.Releases, int(number))
	case "target":
		c.Operation.Targets = append(c.Operation.Targets, value)
	case "replace":
		c.Operation.Replace = append(c.Operation.Replace, value)
	case "destroy", "auto-merge-disabled":
		if value != "true" && value != "false" {
			return problem.New(api.Invalid, "invalid -%s %.20q: must be true or false", name, value)
		}
		if name == "destroy" {
			c.Operation.Destroy = value == "true"
		} else {
			c.KeepOpen = value == "true"
		}
	case "for":
		lifetime, err := time.ParseDuration(value)
		if err != nil || lifetime < time.Minute || lifetime > 24*time.Hour {
			return problem.New(api.Invalid, "invalid --for %.20q: must be between 1m and 24h", value)
		}
		c.Override.Lifetime = lifetime
	case "d", "dir":
		single = &c.Project.Directory
		value = cleanStackName(value)
	case "p", "project":
		single = &c.Project.Name
	case "w", "workspace":
		single = &c.Project.Workspace
	case "policy":
		single = &c.Override.Policy
	default:
		single = &c.Override.Reason
	}
	if single == nil {
		return nil
	}
	if *single != "" || value == "" {
		return problem.New(api.Invalid, "the flag -%s takes exactly one value", name).WithAction(problem.Plan.Action().Between("name several stacks as arguments, such as: ", " app db"))
	}
	*single = value
	return nil
}
