package check

import (
	"bytes"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// PlanLines is a plan's JSON with each resource on a line of its own. The tool prints one line,
// and a line number is all that checkov's SARIF says about a result's resource.
type PlanLines struct {
	JSON      []byte
	addresses map[int]string // resource addresses, by line number
}

// SplitPlan adds line breaks to a plan's JSON. It leaves a document that it cannot read as it is.
func SplitPlan(raw []byte) PlanLines {
	s := planSplitter{PlanLines: PlanLines{addresses: map[int]string{}}, raw: raw, line: 1}
	s.dec = jsontext.NewDecoder(bytes.NewBuffer(raw), jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
	if s.readObject() != nil {
		return PlanLines{JSON: raw}
	}
	s.write(raw[s.copied:])
	return s.PlanLines
}

// Locate returns r with a resource address for each result that the scanner found in the plan's JSON file. That file's
// path ends with name.
func (p PlanLines) Locate(r Report, name string) Report {
	r.Results = slices.Clone(r.Results)
	for i := range r.Results {
		result := &r.Results[i]
		// The plan's JSON file is temporary, so replace the position in it with a resource.
		if strings.HasSuffix("/"+result.File, "/"+name) {
			// With plan enrichment, checkov names the plan's file but gives the lines of an unnamed source file. It
			// finds those lines by the resource's type and name alone, so they do not identify the module.
			header, _, _ := strings.Cut(strings.TrimSpace(result.Snippet), "{")
			if m := resourceHeader().FindStringSubmatch(header); m != nil {
				result.Block = strings.TrimPrefix(strings.Join(m[1:], "."), "resource.")
			} else if blockHeader().MatchString(header) {
				result.Message += " (in " + strings.TrimSpace(header) + "; the report does not say which instance)"
			} else {
				result.Address, result.Instance = p.findAddress(result.Lines), ""
			}
			result.File, result.Lines = "", Lines{}
		}
	}
	return r
}

var (
	blockHeader    = lazy.Regexp(`^(resource|data|module|provider)\s`)
	resourceHeader = lazy.Regexp(`^(resource|data)\s+"?([\w-]+)"?\s+"?([\w-]+)"?\s*$`)
)

// findAddress returns the address of the resource at the given lines of the plan's JSON, or "" if the lines reach into
// another resource.
func (p PlanLines) findAddress(lines Lines) string {
	const gap = 2 // lines between two resources
	address := p.addresses[lines.First]
	end := lines.First
	for address != "" && p.addresses[end+1] == address {
		end++
	}
	if lines.Last > end+gap+1 { // the range reaches into the next resource, beyond that resource's leading blank line
		return ""
	}
	return address
}

type planSplitter struct {
	PlanLines
	dec    *jsontext.Decoder
	raw    []byte
	copied int // the number of bytes of raw that have been copied to JSON
	line   int // the number of the line at which the field JSON currently ends
}

func (s *planSplitter) write(text []byte) {
	s.JSON = append(s.JSON, text...)
	s.line += bytes.Count(text, []byte("\n"))
}

func (s *planSplitter) readObject() error {
	return s.readEach('{', '}', func() error {
		name, err := s.dec.ReadToken()
		if err != nil {
			return err
		}
		switch name.String() {
		case "planned_values", "root_module":
			return s.readObject()
		case "child_modules":
			return s.readEach('[', ']', s.readObject)
		case "resources", "resource_changes":
			return s.readEach('[', ']', s.readResource)
		}
		return s.dec.SkipValue()
	})
}

// readEach calls read for each part of an object or array, and skips a value of another kind.
func (s *planSplitter) readEach(start, end jsontext.Kind, read func() error) error {
	if s.dec.PeekKind() != start {
		return s.dec.SkipValue()
	}
	_, err := s.dec.ReadToken()
	for err == nil && s.dec.PeekKind() != end {
		err = read()
	}
	if err != nil {
		return err
	}
	_, err = s.dec.ReadToken()
	return err
}

func (s *planSplitter) readResource() error {
	value, err := s.dec.ReadValue()
	if err != nil {
		return err
	}
	var resource struct {
		Address string `json:"address"`
	}
	if err := json.Unmarshal(value, &resource); err != nil {
		return err
	}
	end := int(s.dec.InputOffset())
	s.write(s.raw[s.copied : end-len(value)])
	s.write([]byte("\n\n"))
	first := s.line - 1 // map the preceding blank line to the resource too, for scanners that count lines from 0
	s.write(value)
	for line := first; line <= s.line; line++ {
		s.addresses[line] = resource.Address
	}
	s.write([]byte("\n\n"))
	s.copied = end
	return nil
}
