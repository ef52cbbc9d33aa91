package diagnostic

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// RunBytes is the size limit of a run's report. A runner sends the report inside a result of at most 64 KiB, which also
// needs room for other fields.
const RunBytes = 40 << 10

const (
	diagnosticsMax = 50
	addressMax     = 300 // bytes of a resource address, a file path or an output's name
	countMax       = 1 << 30
)

// Limit shortens r to about size bytes of JSON, with errors first and repeated diagnostics merged. It counts the diagnostics
// that it drops, and always keeps the first. User code could have written r, so Limit also removes control characters and
// paths outside the repository.
func (r Report) Limit(size int) Report {
	out := Report{Omitted: clampCount(r.Omitted), Timings: addTimings(r.Timings), Sections: limitSections(r.Sections, size/10)}
	room := size * 3 / 5
	for _, s := range out.Sections {
		room -= jsonSize(s)
	}
	for _, d := range prioritizeErrors(r.Diagnostics) {
		d = scrubDiagnostic(d, size/10)
		room -= jsonSize(d)
		if len(out.Diagnostics) == 0 || room >= 0 && len(out.Diagnostics) < diagnosticsMax {
			out.Diagnostics = append(out.Diagnostics, d)
		} else {
			out.Omitted++
		}
	}
	if r.Apply != nil {
		out.Apply = limitApply(*r.Apply, size*2/5)
	}
	return out
}

// prioritizeErrors drops repeated diagnostics and puts errors before warnings. Within each severity, the first diagnostic of
// every source position precedes the others, so that a block with many instances cannot crowd out other blocks.
func prioritizeErrors(all []api.Diagnostic) []api.Diagnostic {
	var ranks [4][]api.Diagnostic
	seen, positions := map[api.Diagnostic]bool{}, map[api.Diagnostic]bool{}
	for _, d := range mergeRepeats(all) {
		key := d
		key.Step = "" // ignore the step when looking for duplicates, because an apply repeats the warnings of its plan
		if seen[key] {
			continue
		}
		seen[key] = true
		rank := 0
		if !isError(d) {
			rank = 2
		}
		position := api.Diagnostic{Severity: d.Severity, File: d.File, Line: d.Line}
		if d.File != "" && positions[position] {
			rank++
		}
		positions[position] = true
		ranks[rank] = append(ranks[rank], d)
	}
	return slices.Concat(ranks[:]...)
}

// scrubDiagnostic makes a diagnostic safe to store, with a detail of at most size bytes.
func scrubDiagnostic(d api.Diagnostic, size int) api.Diagnostic {
	if !isError(d) {
		d.Severity = api.SeverityWarning
	}
	if isHook(d.Step) && !hookName().MatchString(d.Step) {
		d.Step = StepPlan
	}
	size = max(size, 200)
	d.Summary, d.Address = clipForJSON(oneLine(d.Summary), min(size, 1000)), clipForJSON(oneLine(d.Address), addressMax)
	d.Snippet = clipForJSON(replaceControls(d.Snippet), size/2)
	d.Detail = replaceControls(d.Detail)
	if isHook(d.Step) {
		d.Detail = lastLines(d.Detail, size)
	} else if command, output, ok := strings.Cut(d.Detail, "\n"); ok && len(d.Detail) > size && strings.HasSuffix(d.Summary, " provisioner error") {
		// A provisioner's command prints the reason for its failure last, so keep the end of its output.
		command = clipForJSON(command, size/3)
		d.Detail = command + "\n" + lastLines(output, size-len(command)-1)
	}
	d.Detail = fitEnds(d.Detail, size)
	d.Line = clampCount(d.Line)
	if !isLocal(d.File) || len(d.File) > addressMax || d.File != oneLine(d.File) {
		d.File, d.Line = "", 0
	}
	return d
}

var hookName = lazy.Regexp(`^(?:pre|post)-(?:plan|apply)$`)

// isLocal reports whether file is a clean relative path that stays inside the repository's root.
func isLocal(file string) bool {
	return file == path.Clean(file) && !path.IsAbs(file) && file != "." && file != ".." && !strings.HasPrefix(file, "../")
}

// limitApply shortens an apply's result to about size bytes. Failed resources get room first, then outputs, and then the
// other resources.
func limitApply(a api.ApplyResult, size int) *api.ApplyResult {
	room := size
	limit := func(list api.AddressList, share int) api.AddressList {
		out := api.AddressList{Count: max(clampCount(list.Count), len(list.Addresses))}
		for _, address := range list.Addresses {
			address = clipForJSON(oneLine(address), addressMax)
			cost := jsonSize(address) + 1
			share -= cost
			if share < 0 {
				break
			}
			out.Addresses, room = append(out.Addresses, address), room-cost
		}
		return out
	}
	out := api.ApplyResult{Complete: a.Complete, Failed: limit(a.Failed, room/2), OutputsOmitted: clampCount(a.OutputsOmitted)}
	share := room * 2 / 3
	for _, o := range a.Outputs {
		o = api.OutputResult{Name: clipForJSON(oneLine(o.Name), addressMax), Value: clipForJSON(oneLine(o.Value), max(size/10, 100))}
		if cost := jsonSize(o) + 1; cost <= share {
			out.Outputs, share, room = append(out.Outputs, o), share-cost, room-cost
		} else {
			out.OutputsOmitted++
		}
	}
	out.NotStarted = limit(a.NotStarted, room*2/3)
	out.Done = limit(a.Done, room)
	return &out
}

func clampCount(n int) int { return min(max(n, 0), countMax) }

func jsonSize(v any) int {
	text, _ := json.Marshal(v) // v holds only strings and numbers, so this cannot fail
	return len(text)
}

// replaceControls replaces control characters other than line breaks and tabs.
func replaceControls(text string) string {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return utf8.RuneError
		}
		return r
	}, text)
}

func oneLine(text string) string {
	return strings.TrimSpace(strings.NewReplacer("\n", " ", "\t", " ").Replace(replaceControls(text)))
}

// fitEnds shortens text like [clipForJSON], but also keeps the last few lines, where a long message often gives the cause.
func fitEnds(text string, size int) string {
	if clipForJSON(text, size) == text {
		return text
	}
	lines := strings.Split(text, "\n")
	first := len(lines)
	for room := size / 3; first > max(1, len(lines)-5); first-- {
		room -= jsonSize(lines[first-1])
		if room < 0 || omission().MatchString(lines[first-1]) {
			break
		}
	}
	if first == len(lines) {
		return clipForJSON(text, size)
	}
	tail := "\n" + strings.Join(lines[first:], "\n")
	return clipForJSON(strings.Join(lines[:first], "\n"), size-len(tail)-omissionBytes) + tail
}

// omissionBytes is the room to reserve for the note in which [clipText] counts the bytes that it has dropped.
const omissionBytes = 40

// clipForJSON shortens text like [clipText], and further if JSON's escapes would make the encoded text much longer than
// size.
func clipForJSON(text string, size int) string {
	for limit := size; ; limit /= 2 {
		if clipped := clipText(text, limit); limit == 0 || jsonSize(clipped) <= size*3/2+50 {
			return clipped
		}
	}
}

// These patterns match the notes that count omitted text, so that a text which is shortened twice has one total.
// Runs store the counts only in these notes, so their wording never changes.
var (
	omission     = lazy.Regexp(` ?\[… (\d{1,9}) more bytes in the log\]$`)
	earlierLines = lazy.Regexp(`^\[… (\d{1,9}) earlier lines in the log\]$`)
)

// clipText shortens text to size bytes, and appends a note that counts the dropped bytes. If text already ends with such a
// note, the counts are added. The cut is between words, because a part of a secret could not be recognised and redacted
// later.
func clipText(text string, size int) string {
	kept, dropped := text, 0
	if m := omission().FindStringSubmatch(text); m != nil {
		kept = strings.TrimSuffix(text, m[0])
		dropped, _ = strconv.Atoi(m[1])
	}
	if len(kept) <= size {
		return text
	}
	end := max(strings.LastIndexAny(kept[:size+1], " \t\n\",'"), 0)
	return markOmitted(kept[:end], dropped+len(kept)-end)
}

func markOmitted(text string, dropped int) string {
	return strings.TrimPrefix(fmt.Sprintf("%s [… %d more bytes in the log]", text, min(dropped, 999_999_999)), " ")
}

// lastLines drops lines from the start of a hook's output until size bytes or one line remain.
func lastLines(text string, size int) string {
	if len(text) <= size {
		return text
	}
	lines, dropped := strings.Split(text, "\n"), 0
	if m := earlierLines().FindStringSubmatch(lines[0]); m != nil && len(lines) > 1 {
		lines = lines[1:]
		dropped, _ = strconv.Atoi(m[1])
	}
	for total := len(text) + 50; total > size && len(lines) > 1; dropped++ {
		total, lines = total-len(lines[0])-1, lines[1:]
	}
	return joinLast(lines, dropped)
}

func joinLast(lines []string, dropped int) string {
	if dropped > 0 {
		lines = slices.Insert(slices.Clone(lines), 0, fmt.Sprintf("[… %d earlier lines in the log]", min(dropped, 999_999_999)))
	}
	return strings.Join(lines, "\n")
}
