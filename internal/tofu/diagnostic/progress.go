package diagnostic

import (
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// operationsMax bounds the memory of a [Progress].
const operationsMax = 500_000

const linePrefix = `^((?:[^\s"]|"(?:[^"\\]|\\.)*")+)(?: \(deposed object (\w+)\))?`

// statusLine matches the output of provisioners, and the tools' status lines about one resource that [progressLine] does not
// match, such as "Refreshing state...".
var statusLine = lazy.Regexp(linePrefix + `(?: \((?:local-exec|remote-exec|file)\):|: (?:` +
	`(?:Refreshing state|Still [a-z]+|Preparing import|Importing|Opening|Renewing|Closing|Forgetting)\.\.\.|` +
	`Importing from ID "|Import prepared!|Import complete|Provisioning with '|Deferred due to |Drift detected \(|` +
	`(?:Open|Opening|Renew|Renewal|Close|Closing) complete after ))`)

var suppressedLine = lazy.Regexp(linePrefix + ` \(.*value in config\)`)

var progressLine = lazy.Regexp(linePrefix + `: ` +
	`(?:(Creating|Modifying|Destroying|Reading)\.\.\.|(Creation|Modifications|Destruction|Read) complete after )`)

var routineLine = lazy.Regexp(linePrefix + `: (?:(?:Refreshing state|Reading|Opening|Renewing|Closing|Still [a-z]+)\.\.\.|` +
	`(?:Read|Open|Opening|Renew|Renewal|Close|Closing) complete after )`)

// IsRoutineLine reports whether a line of the tool's output only says that an object is read, or that an operation goes on.
func IsRoutineLine(line []byte) bool { return routineLine().Match(line) }

var verbs = map[string]string{"Creating": "create", "Creation": "create", "Modifying": "update", "Modifications": "update",
	"Destroying": "delete", "Destruction": "delete", "Reading": "read", "Read": "read"}

// An Operation is one call to a provider that an apply has started.
type Operation struct {
	Verb    string // create, update, delete or read
	Deposed string // the key of a deposed object
	Done    bool
}

// A Progress holds the operations that an apply has printed. It keeps only hashes of the addresses, so it can safely read
// the output before redaction, which could alter an address.
type Progress struct {
	operations map[[sha256.Size]byte][]Operation
	count      int
}

// Empty reports whether the tool printed no progress, as with -concise.
func (p *Progress) Empty() bool { return p.count == 0 }

// Of returns the operations on an address.
func (p *Progress) Of(address string) []Operation {
	return p.operations[sha256.Sum256([]byte(address))]
}

func (p *Progress) readLine(line string) {
	if line == "" || line[0] == ' ' {
		return
	}
	m := progressLine().FindStringSubmatch(line)
	if m == nil {
		return
	}
	key, deposed := sha256.Sum256([]byte(m[1])), m[2]
	all := p.operations[key]
	if m[3] != "" {
		if p.operations == nil {
			p.operations = map[[sha256.Size]byte][]Operation{}
		}
		if p.count < operationsMax && len(deposed) <= 16 {
			p.operations[key] = append(all, Operation{Verb: verbs[m[3]], Deposed: strings.Clone(deposed)})
			p.count++
		}
		return
	}
	open := Operation{Verb: verbs[m[4]], Deposed: deposed}
	i := slices.Index(all, open)
	// Most releases of the tools name a deposed object only in the line that starts its operation, so match the
	// completion line to any unfinished operation of the same kind.
	if i < 0 && deposed == "" {
		i = slices.IndexFunc(all, func(o Operation) bool { return o.Verb == open.Verb && !o.Done })
	}
	if i >= 0 {
		all[i].Done = true
	}
}
