package check

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

type sarifLog struct {
	Version any            `json:"version"` // of any type, because a JSON log line among the output may have a numeric version
	Runs    list[sarifRun] `json:"runs"`
}

type sarifRun struct {
	Tool struct {
		Driver struct {
			Name  string          `json:"name"`
			Rules list[sarifRule] `json:"rules"`
		} `json:"driver"`
		Extensions list[sarifExtension] `json:"extensions"`
	} `json:"tool"`
	Invocations list[sarifInvocation]    `json:"invocations"`
	Artifacts   list[sarifFile]          `json:"artifacts"`
	Results     list[sarifResult]        `json:"results"`
	Bases       map[string]sarifArtifact `json:"originalUriBaseIds"`
}

type sarifExtension struct {
	Rules list[sarifRule] `json:"rules"`
}

type sarifFile struct {
	Location sarifArtifact `json:"location"`
}

type sarifRule struct {
	ID       string               `json:"id"`
	Short    sarifText            `json:"shortDescription"`
	Help     sarifText            `json:"help"`
	Messages map[string]sarifText `json:"messageStrings"`
	Defaults struct {
		Level string `json:"level"`
	} `json:"defaultConfiguration"`
}

type sarifInvocation struct {
	Successful    *bool                   `json:"executionSuccessful"`
	Execution     list[sarifNotification] `json:"toolExecutionNotifications"`
	Configuration list[sarifNotification] `json:"toolConfigurationNotifications"`
}

type sarifNotification struct {
	Level     string              `json:"level"`
	Message   sarifText           `json:"message"`
	Locations list[sarifLocation] `json:"locations"`
}

type sarifText struct {
	Text string `json:"text"`
}

type sarifResult struct {
	RuleID    string `json:"ruleId"`
	RuleIndex *int   `json:"ruleIndex"`
	Rule      struct {
		ID string `json:"id"`
	} `json:"rule"`
	Kind     string `json:"kind"`
	Level    string `json:"level"`
	Baseline string `json:"baselineState"`
	Message  struct {
		Text      string       `json:"text"`
		ID        string       `json:"id"`
		Arguments list[string] `json:"arguments"`
	} `json:"message"`
	Locations    list[sarifLocation]    `json:"locations"`
	Suppressions list[sarifSuppression] `json:"suppressions"`
}

type sarifLocation struct {
	Physical struct {
		Artifact sarifArtifact `json:"artifactLocation"`
		Region   struct {
			StartLine int       `json:"startLine"`
			EndLine   int       `json:"endLine"`
			EndColumn int       `json:"endColumn"`
			Snippet   sarifText `json:"snippet"`
		} `json:"region"`
	} `json:"physicalLocation"`
}

type sarifArtifact struct {
	URI   string `json:"uri"`
	Base  string `json:"uriBaseId"`
	Index *int   `json:"index"`
}

type sarifSuppression struct {
	Status        string `json:"status"`
	Justification string `json:"justification"`
}

func (r *Report) addSARIF(text []byte) error {
	runs := 0
	err := decodeDocuments(SARIF, text, func(log *sarifLog) error {
		if log.Runs == nil && log.Version != "2.1.0" {
			return nil // this JSON object is a line of the scanner's log, not a SARIF report
		}
		if log.Version != "2.1.0" {
			return malformedError(SARIF, "version must be 2.1.0")
		}
		if len(log.Runs) == 0 {
			return malformedError(SARIF, "it has no runs")
		}
		for i := range log.Runs {
			found, err := log.Runs[i].readResults()
			if err != nil {
				return err
			}
			r.Results = append(r.Results, found...)
			if len(r.Results) > MaxResults {
				return tooMany()
			}
			r.Tool = log.Runs[i].Tool.Driver.Name
			r.addNotifications(log.Runs[i].Invocations)
			runs++
		}
		return nil
	})
	if err == nil && runs == 0 {
		err = malformedError(SARIF, "the output has no JSON object with runs")
	}
	return err
}

func (r *Report) addNotifications(invocations []sarifInvocation) {
	for _, invocation := range invocations {
		for _, n := range slices.Concat(invocation.Execution, invocation.Configuration) {
			if Severity(cmp.Or(n.Level, string(Warning))) == Warning {
				r.addWarning(n.Message.Text)
			}
		}
	}
}

func (run *sarifRun) readResults() ([]Result, error) {
	if err := run.checkFinished(); err != nil {
		return nil, err
	}
	rules := map[string]sarifRule{}
	for _, component := range append(run.Tool.Extensions, sarifExtension{run.Tool.Driver.Rules}) {
		for _, rule := range component.Rules {
			rules[rule.ID] = rule
		}
	}
	results := make([]Result, 0, len(run.Results))
	seen := map[string]bool{} // the IDs of the rules that already have a result
	scanner := strings.TrimSuffix(strings.ToLower(run.Tool.Driver.Name), "-errors")
	for i := range run.Results {
		from := &run.Results[i]
		if from.Baseline == "absent" || from.isPass(scanner) {
			continue
		}
		id := cmp.Or(from.RuleID, from.Rule.ID, elementAt(run.Tool.Driver.Rules, from.RuleIndex).ID, run.Tool.Driver.Name, "result")
		rule, listed := rules[id]
		if !listed { // a result's rule ID may extend a listed rule's ID, as R1/case extends R1
			rule = rules[path.Dir(id)]
		}
		r := Result{Rule: id, Message: from.formatMessage(rule)}
		r.Level, r.Severity = from.findingLevel(rule)
		if run.Tool.Driver.Name == "Trivy" {
			r.Message = trivyMessage(r.Message)
		}
		// Checkov names the resource of a rule's first result in the rule's help text.
		if run.Tool.Driver.Name == "Checkov" && !seen[id] {
			_, r.Instance, _ = strings.Cut(rules[id].Help.Text, "\nResource: ")
			seen[id] = true
		}
		if from.isSuppressed() {
			// Checkov's ignore comment may be on a module call, outside the result's file.
			r.Suppressed, r.Commented = true, run.Tool.Driver.Name == "Checkov"
			// Checkov reports a skipped error as a warning, so the real severity is unknown.
			if r.Commented && r.Severity == Warning {
				r.Severity = ""
			}
			r.Message += " (suppressed in the scanner: " + cmp.Or(strings.TrimSpace(from.Suppressions[0].Justification), "no reason given") + ")"
		}
		if len(from.Locations) == 0 {
			results = append(results, r)
		}
		// Each location gets a result, because any of them may be on changed code or lack an exception.
		for _, location := range from.Locations {
			r.Scanner = scanner
			results = append(results, run.withLocation(r, location))
			r.Instance = ""
		}
		if len(results) > MaxResults {
			return nil, tooMany()
		}
	}
	return results, nil
}

func (run *sarifRun) withLocation(r Result, location sarifLocation) Result {
	region := location.Physical.Region
	r.File = run.resolvePath(location.Physical.Artifact)
	r.Snippet, r.Exact = region.Snippet.Text, r.File != "" && run.Tool.Driver.Name == "tflint"
	if region.StartLine > 0 {
		r.Lines = Lines{region.StartLine, max(region.StartLine, region.EndLine)}
	}
	if r.Exact && region.EndColumn == 1 && r.Lines.Last > r.Lines.First { // tflint's range of a comment includes the line break
		r.Lines.Last--
	}
	return r
}

// resolvePath returns the path of a file in a SARIF run. The path is absolute if the run gives its base directory.
// Trivy's paths are relative to the directory that it scans.
func (run *sarifRun) resolvePath(file sarifArtifact) string {
	if file.URI == "" {
		file = elementAt(run.Artifacts, file.Index).Location
	}
	name, base := filePath(file.URI), path.Clean(filePath(run.Bases[file.Base].URI))
	switch {
	case name == "" || path.IsAbs(name) || !path.IsAbs(base) || base == "/":
		return name
	case strings.HasSuffix(base, "/"+name): // the tool has scanned a single file, whose path is the base
		return base
	}
	return path.Join(base, name)
}

// checkFinished returns an error if the run's results may be incomplete.
func (run *sarifRun) checkFinished() error {
	for _, invocation := range run.Invocations {
		for _, n := range slices.Concat(invocation.Execution, invocation.Configuration) {
			if n.Level == "error" {
				return toolFailed(run.formatPosition(n.Locations) + n.Message.Text)
			}
		}
		if invocation.Successful != nil && !*invocation.Successful {
			return toolFailed("")
		}
	}
	// tflint reports its own failures as the results of a second run.
	if run.Tool.Driver.Name == "tflint-errors" {
		for _, r := range run.Results {
			if r.Level == "error" {
				return toolFailed(run.formatPosition(r.Locations) + r.RuleID + ": " + r.Message.Text)
			}
		}
	}
	if run.Results == nil { // SARIF's way to say that the scan did not start
		return malformedError(SARIF, "a run has no list of results")
	}
	return nil
}

// formatPosition returns the prefix "FILE:LINE: " for the first location, or as much as is known.
func (run *sarifRun) formatPosition(locations []sarifLocation) string {
	if len(locations) == 0 {
		return ""
	}
	switch at := run.withLocation(Result{}, locations[0]); {
	case at.File == "":
		return ""
	case at.Lines.First == 0:
		return at.File + ": "
	default:
		return at.File + ":" + strconv.Itoa(at.Lines.First) + ": "
	}
}

// findingLevel returns a SARIF result's finding level and severity. Errors, warnings and levels that SARIF does not
// define all deny.
func (r *sarifResult) findingLevel(rule sarifRule) (api.Level, Severity) {
	level := Severity(cmp.Or(r.Level, rule.Defaults.Level, string(Warning)))
	switch {
	case level == "none" || slices.Contains([]string{"informational", "review", "open"}, r.Kind):
		return api.Warn, ""
	case level == Note:
		return api.Warn, Note
	case level == Warning:
		return api.Deny, Warning
	}
	return api.Deny, ""
}

var placeholder = lazy.Regexp(`\{\d{1,3}\}`)

func (r *sarifResult) formatMessage(rule sarifRule) string {
	// maxTemplate limits expansion, because a rule's text is repeated for each result, and an argument for each
	// placeholder.
	const maxTemplate = 4 << 10
	text := cmp.Or(r.Message.Text, rule.Messages[r.Message.ID].Text, rule.Short.Text, "no message")
	if len(text) > maxTemplate && r.Message.Text == "" {
		return "the message is too long; " + logHint
	}
	arguments := r.Message.Arguments
	if len(arguments) > 0 {
		budget := maxTemplate
		text = placeholder().ReplaceAllStringFunc(text, func(match string) string {
			i, _ := strconv.Atoi(match[1 : len(match)-1])
			if i >= len(arguments) || len(arguments[i]) > budget {
				return match
			}
			budget -= len(arguments[i])
			return arguments[i]
		})
	}
	return strings.TrimSpace(text)
}

// isPass reports whether a result says that nothing is wrong. conftest sets no kind on its passing results, so they are
// recognised by level and rule ID.
func (r *sarifResult) isPass(scanner string) bool {
	return r.Kind == "pass" || r.Kind == "notApplicable" || scanner == "conftest" && r.Level == "none" && path.Base(r.RuleID) == "success"
}

func (r *sarifResult) isSuppressed() bool {
	pending := func(s sarifSuppression) bool { return s.Status != "" && s.Status != "accepted" }
	return len(r.Suppressions) > 0 && !slices.ContainsFunc(r.Suppressions, pending)
}

// trivyMessage drops the lines that repeat the file and the rule, and the line of source
// code that Trivy quotes for a secret.
func trivyMessage(text string) string {
	if _, message, ok := strings.Cut(text, "\nMessage: "); ok {
		text, _, _ = strings.Cut(message, "\nLink: ")
	}
	text, _, _ = strings.Cut(text, "\nMatch: ")
	return text
}

// filePath decodes a URI. tflint writes file names without encoding them.
func filePath(uri string) string {
	if decoded, err := url.PathUnescape(uri); err == nil {
		uri = decoded
	}
	return strings.TrimPrefix(strings.ReplaceAll(uri, `\`, "/"), "file://")
}

// elementAt returns the element at an optional index, or the zero value.
func elementAt[T any](elements []T, index *int) (element T) {
	if index != nil && *index >= 0 && *index < len(elements) {
		return elements[*index]
	}
	return element
}
