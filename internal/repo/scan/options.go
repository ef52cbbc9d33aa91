package scan

import (
	"path"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"

	"github.com/assize-iac/assize/internal/settings"
)

// This file reads the options that a stack's env setting passes through TF_CLI_ARGS.

const argsVariable = "TF_CLI_ARGS"

// An option is a command-line word that starts with a dash, with its value. If the word contains no value, the next
// word is taken as the value.
type option struct{ name, value string }

func (o option) namesFile() bool {
	return strings.HasSuffix(o.name, "-file") || o.name == "backend-config" && !strings.Contains(o.value, "=")
}

func parseOptions(text *string) (options []option) {
	if text == nil {
		return nil
	}
	words, _ := shellwords.Parse(*text) // the run reports invalid quoting
	for i, word := range words {
		name, value, joined := strings.Cut(strings.TrimLeft(word, "-"), "=")
		if !joined && i+1 < len(words) {
			value = words[i+1]
		}
		if strings.HasPrefix(word, "-") {
			options = append(options, option{name, value})
		}
	}
	return options
}

// commandOptions returns the options that a command gets in plan mode, in the tools' order.
func commandOptions(env map[string]settings.PerMode, command string) []option {
	return slices.Concat(parseOptions(env[argsVariable+"_"+command].Plan), parseOptions(env[argsVariable].Plan))
}

// backendOptions returns the -backend-config values of init in the form of backend_config
// entries. A file outside the root is left out.
func backendOptions(env map[string]settings.PerMode, dir string) (entries []string) {
	for _, o := range commandOptions(env, "init") {
		switch file := path.Join(dir, o.value); {
		case o.name != "backend-config":
		case strings.Contains(o.value, "="):
			entries = append(entries, o.value)
		case !path.IsAbs(o.value) && !strings.HasPrefix(file, "../"):
			entries = append(entries, file)
		}
	}
	return entries
}

// optionFiles returns the files that options name, for any command and mode.
func optionFiles(env map[string]settings.PerMode) (files []string) {
	for name, modes := range env {
		if !strings.HasPrefix(name, argsVariable) {
			continue
		}
		for _, o := range slices.Concat(parseOptions(modes.Plan), parseOptions(modes.Apply), parseOptions(modes.Drift)) {
			if o.namesFile() {
				files = append(files, o.value)
			}
		}
	}
	return files
}
