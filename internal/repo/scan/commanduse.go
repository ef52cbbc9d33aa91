package scan

import "github.com/assize-iac/assize/internal/support/lazy"

// A Use is the way a local command appears to use a file that it names.
type Use int

// The uses of a file. A command reads it unless its text shows otherwise.
const (
	UseRead      Use = iota
	UseTouch         // it appends to the file, removes it or tests that it exists
	UseOverwrite     // it writes the file before any read
)

// These expressions match the text that precedes a path in a shell command. The path may start with a quote or a
// variable.
const (
	commandStart = `(?:^|[\n;&|({]|\b(?:then|do|else|if|until|while|sudo) )[ \t!]*`
	pathStart    = `(?:["']?(?:\$\{\w+\}|\$\([^()]*\))?["']?)$`
	someWords    = `(?:[ \t]+[^\s;&|<>()]+)*[ \t]+`
)

var (
	beforeTouched = lazy.Regexp(`(?:>>[ \t]*|` + commandStart + `(?:(?:touch|rm|tee[ \t]+(?:-a|--append))` + someWords + `|(?:test|\[\[?)[ !]+-[ef] +))` + pathStart)
	beforeWritten = lazy.Regexp(`(?:(?:^|[^=>-])>[ \t]*|\s(?:-o|--?(?:out|output|log)(?:-?file)?)[ =]+|` + commandStart + `tee` + someWords + `)` + pathStart)
	beforeCopy    = lazy.Regexp(commandStart + `(?:cp|mv)` + someWords + pathStart)
	commandEnd    = lazy.Regexp(`^["']?[ \t]*(?:$|[\n;&|)])`)

	// anyWord also matches a name without a slash or a dot, such as Makefile.
	anyWord = lazy.Regexp(`[\pL\d_$@+./\x01-]+`)
)

// classifyWords returns the use of the word in each of the spans of text. The first read or
// overwrite of a word decides.
func classifyWords(text string, spans [][]int) Use {
	const context = 200 // bytes
	for _, span := range spans {
		before, after := text[max(0, span[0]-context):span[0]], text[span[1]:]
		switch {
		case beforeTouched().MatchString(before):
		case beforeWritten().MatchString(before), beforeCopy().MatchString(before) && commandEnd().MatchString(after):
			return UseOverwrite
		default:
			return UseRead
		}
	}
	return UseTouch
}

// findWords returns the spans of each word of text that may be a path.
func findWords(text string, bare bool) map[string][][]int {
	pattern := pathWord
	if bare {
		pattern = anyWord
	}
	words := map[string][][]int{}
	for _, span := range pattern().FindAllStringIndex(text, -1) {
		word := text[span[0]:span[1]]
		words[word] = append(words[word], span)
	}
	return words
}
