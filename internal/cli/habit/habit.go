// Package habit leads from a mistaken command line to the right one. It knows the commands and flags of
// terraform, terragrunt, atlantis, gh and kubectl, and the usual synonyms. It only words hints, and never
// runs a guess. A hint repeats no argument, because an argument may be a secret.
package habit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/support/strict"
)

const (
	maxDepth       = 3 // words in the longest path of a command
	maxSuggestions = 4
)

// SuggestCommand returns the hint for words, of which the first is not a command of parent.
func SuggestCommand(parent *cobra.Command, words []string) string {
	known := strings.Fields(pathOf(parent))
	typed := slices.Concat(known, words)
	for n := min(len(typed), maxDepth); n > len(known); n-- {
		readings := [][]string{typed[:n]}
		if len(known) == 0 && n > 1 {
			readings = append(readings, moveVerbLast(typed[:n]))
		}
		for _, reading := range readings {
			if hint := findPointer(commandPointers, reading); hint != "" {
				return hint
			}
			if cmd := findSynonym(parent.Root(), reading); cmd != nil {
				return formatSuggestions(cmd)
			}
		}
	}

	if below := findBelow(parent, words[0]); len(below) > 0 {
		return formatSuggestions(below...)
	}
	if near := findMisspelt(parent, words[0]); near != nil {
		return formatSuggestions(near)
	}
	if !parent.HasParent() {
		return "`assize help` shows the common commands, and `assize help all` lists every command"
	}
	return fmt.Sprintf("its commands are %s; `%s --help` describes them", strings.Join(listNames(parent), ", "), parent.CommandPath())
}

// SuggestAlternative returns a hint for a command that failed for lack of a server or of arguments, if the user may
// have meant another command that needs neither. Otherwise it returns "".
func SuggestAlternative(cmd *cobra.Command) string {
	return findPointer(alternatives, strings.Fields(pathOf(cmd)))
}

// SuggestForArgument returns the hint for a failed command whose first argument was probably meant as a word
// of the command, as in "config view". It returns "" for other arguments.
func SuggestForArgument(cmd *cobra.Command, arg string) string {
	return findPointer(mistakenArguments, []string{pathOf(cmd), arg})
}

// pathOf returns a command's path without the name of the program.
func pathOf(cmd *cobra.Command) string {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	return path
}

// moveVerbLast turns kubectl's order, as in "get runs", into the order of Assize.
func moveVerbLast(words []string) []string {
	verb, nouns := words[0], words[1:]
	if verb == "get" && isPlural(nouns[len(nouns)-1]) {
		verb = "list"
	}
	return slices.Concat(nouns, []string{verb})
}

func findPointer(table []pointer, words []string) string {
	for _, p := range table {
		if slices.EqualFunc(strings.Fields(p.words), words, matchesWord) {
			return p.hint
		}
	}
	return ""
}

// matchesWord reports whether a word or its singular is one of the choices, which bars separate.
func matchesWord(choices, word string) bool {
	list := strings.Split(choices, "|")
	return slices.Contains(list, word) || slices.Contains(list, toSingular(word))
}

func toSingular(word string) string {
	if stem, ok := strings.CutSuffix(word, "ies"); ok {
		return stem + "y"
	}
	return strings.TrimSuffix(word, "s")
}

func isPlural(word string) bool { return toSingular(word) != word }

// findSynonym returns the command below parent that all the words mean, or nil.
func findSynonym(parent *cobra.Command, words []string) *cobra.Command {
	names := []string{words[0], toSingular(words[0])}
	for _, s := range synonyms {
		if matchesWord(s.typed, words[0]) {
			names = append(names, strings.Fields(s.meant)...)
		}
	}

	for _, name := range names {
		child := findChild(parent, name)
		if child == nil {
			continue
		}
		if len(words) > 1 {
			if found := findSynonym(child, words[1:]); found != nil {
				return found
			}
			continue
		}
		if list := findChild(child, "list"); list != nil && isPlural(words[0]) {
			return list
		}
		return child
	}
	return nil
}

func findChild(parent *cobra.Command, name string) *cobra.Command {
	for _, child := range parent.Commands() {
		if child.IsAvailableCommand() && (child.Name() == name || child.HasAlias(name)) {
			return child
		}
	}
	return nil
}

// findBelow returns the commands called name that are two levels below parent.
func findBelow(parent *cobra.Command, name string) (found []*cobra.Command) {
	for _, group := range parent.Commands() {
		if child := findChild(group, name); child != nil {
			found = append(found, child)
		}
	}
	return found
}

// findMisspelt returns the command that is spelt most like word, or that starts with it, or nil.
func findMisspelt(parent *cobra.Command, word string) *cobra.Command {
	names := listNames(parent)
	if near := strict.Nearest(word, names); near != "" {
		return findChild(parent, near)
	}
	if i := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, word) }); i >= 0 && word != "" {
		return findChild(parent, names[i])
	}
	return nil
}

func listNames(parent *cobra.Command) (names []string) {
	for _, child := range parent.Commands() {
		if child.IsAvailableCommand() {
			names = append(names, child.Name())
		}
	}
	return names
}

func formatSuggestions(commands ...*cobra.Command) string {
	if len(commands) > maxSuggestions {
		return fmt.Sprintf("name the kind of object first, as in `%s`; `assize help all` lists the kinds", commands[len(commands)-1].CommandPath())
	}

	var paths []string
	for _, cmd := range commands {
		paths = append(paths, "`"+cmd.CommandPath()+"`")
	}
	return "did you mean " + strings.Join(paths, " or ") + "?"
}
