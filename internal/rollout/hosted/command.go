package hosted

import (
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// The verbs of a [Command] (docs/reference/comment-commands.md).
const (
	VerbPlan        = "plan"
	VerbApply       = "apply"
	VerbCancel      = "cancel"
	VerbApprove     = "approve"
	VerbSkip        = "skip"
	VerbUnlock      = "unlock"
	VerbDestroy     = "destroy"
	VerbImport      = "import"
	VerbStateRemove = "state_rm"
	VerbReset       = "reset"
	VerbOverride    = "override"
	VerbForceUnlock = "force_unlock"
	VerbHelp        = "help"
)

// The greatest lengths, in bytes, of a command and of the reason for a skip.
const (
	commandMax    = 10_000
	skipReasonMax = 300 // small, because every skipped stack stores the reason
)

// A Command is a request from a pull request comment or the API. The fields that JSON omits are set only for comments.
type Command struct {
	Verb    string   `json:"verb"`
	Stacks  []string `json:"stacks,omitempty"`
	RerunBy string   `json:"rerun_by,omitempty"` // the forge login of the user who reran a check; not yet authorised

	Issue    int `json:"issue,omitempty"`    // an issue of the branch whose comments must be read
	Reopened int `json:"reopened,omitempty"` // for a branch, a pull request that has been reopened after it left applied changes

	Push *PushRequest `json:"push,omitempty"`
	By   *run.Actor   `json:"by,omitempty"` // the user of the server who asked for a plan

	// Cancel takes the place of Push in a cancel command for a branch.
	Cancel *PushRequest `json:"cancel,omitempty"`

	Project      Project       `json:"-"`
	Except       []string      `json:"-"` // the values of --skip
	Environments []string      `json:"-"` // the values of --environment
	Releases     []int         `json:"-"` // the values of --release
	Operation    api.Operation `json:"-"`
	Override     Override      `json:"-"`
	KeepOpen     bool          `json:"-"` // leave the pull request open despite apply.auto_merge

	// Err says why the comment is not a valid command. If Err is set, Verb is [VerbHelp].
	Err error `json:"-"`
}

// An Override waives the soft failures of plans.
type Override struct {
	Reason   string
	Policy   string // the policy to waive; "" for all policies
	Lifetime time.Duration
}

// ParseCommand reads a command from the first line of a comment. ok means that the comment
// starts with the word assize, outside a quotation or a code block.
func ParseCommand(body string) (c Command, ok bool) {
	line, _, _ := strings.Cut(strings.TrimLeft(body, "\r\n"), "\n")
	if strings.HasPrefix(line, "    ") || strings.HasPrefix(line, "\t") {
		return c, false
	}
	line = strings.TrimSpace(line)
	if strings.HasPrefix(line, "`") {
		line = strings.Trim(line, "`")
	}
	fields := strings.Fields(line)
	if len(fields) == 0 || !strings.EqualFold(strings.TrimRight(strings.TrimLeft(fields[0], "/@"), ":,.!?`"), "assize") {
		return c, false
	}
	c, err := parseLine(line, fields[0])
	if err != nil {
		return Command{Verb: VerbHelp, Err: err}, true
	}
	return c, true
}

// HasLaterCommand reports whether a line after a comment's first is a valid command too.
func HasLaterCommand(body string) bool {
	_, rest, _ := strings.Cut(strings.TrimLeft(body, "\r\n"), "\n")
	for line := range strings.Lines(rest) {
		if c, ok := ParseCommand(line); ok && c.Verb != VerbHelp {
			return true
		}
	}
	return false
}

func parseLine(line, name string) (Command, error) {
	switch {
	case len(line) > commandMax || !utf8.ValidString(line) || strings.Contains(line, "\x00"):
		return Command{}, problem.New(api.Invalid, "a command must be at most %d bytes of text", commandMax)
	case !strings.EqualFold(strings.TrimPrefix(name, "/"), "assize"): // "Assize, apply ..." may be a remark
		return Command{}, problem.New(api.Invalid, "a command starts with the word assize alone, not with %.20q", name)
	}
	words, err := splitWords(line)
	if err != nil || len(words) < 2 {
		return Command{Verb: VerbHelp}, err
	}
	verb, err := parseVerb(words[1].text)
	if err != nil || verb == VerbHelp {
		return Command{Verb: VerbHelp}, err
	}
	c := Command{Verb: verb}
	operands, err := c.readFlags(words[2:])
	if err != nil || c.Verb == VerbHelp {
		return Command{Verb: VerbHelp}, err
	}
	if err := c.readOperands(operands); err != nil {
		return c, err
	}
	return c, c.validate()
}

func parseVerb(word string) (string, error) {
	known := []string{"plan", "apply", "cancel", "approve", "skip", "unlock", "destroy", "import", "state", "reset", "override", "force-unlock", "help"}
	switch word = strings.ToLower(word); word {
	case "-h", "-help", "--help":
		return VerbHelp, nil
	case "state":
		return VerbStateRemove, nil
	case "force-unlock":
		return VerbForceUnlock, nil
	case "approve_policies":
		return "", problem.New(api.Invalid, "an override needs a reason").WithHint(`comment: assize override --reason "TEXT"`)
	case "taint":
		return "", problem.New(api.Invalid, "there is no command taint").WithHint("comment: assize plan STACK -replace=ADDRESS")
	case "version":
		return "", problem.New(api.Invalid, "there is no command version").WithHint("each plan's log starts with its tool's version")
	}
	if !slices.Contains(known, word) {
		return "", problem.New(api.Invalid, "unknown command %.40q%s", word, strict.Near(word, known))
	}
	return word, nil
}

// readOperands takes the verb's own arguments, such as an address and an ID, from the end of operands. The
// operands before them name stacks.
func (c *Command) readOperands(operands []string) error {
	n := len(operands)
	switch c.Verb {
	case VerbImport:
		if n != 2 && n != 3 {
			return problem.New(api.Invalid, "an import needs one address and one ID").WithHint("comment: assize import STACK ADDRESS ID, with quotes around an ID that has spaces")
		}
		c.Operation.Imports = []api.Import{{Address: operands[n-2], ID: operands[n-1]}}
		operands = operands[:n-2]
	case VerbStateRemove:
		if n > 0 && operands[0] == "mv" {
			return problem.New(api.Invalid, "there is no command state mv").WithHint("add a moved block to the configuration")
		}
		if n < 2 || operands[0] != "rm" {
			return problem.New(api.Invalid, "state needs rm and an address").WithHint("comment: assize state rm STACK ADDRESS")
		}
		addresses := 1
		if n > 2 && !run.IsAddress(operands[1]) {
			addresses = 2
		}
		c.Operation.Remove = operands[addresses:]
		operands = operands[1:addresses]
	case VerbForceUnlock:
		if (n != 1 && n != 2) || operands[n-1] == "" {
			return problem.New(api.Invalid, "force-unlock needs the ID of the lock").WithHint("comment: assize force-unlock STACK LOCK_ID")
		}
		c.Operation.ForceUnlock = operands[n-1]
		operands = operands[:n-1]
	case VerbDestroy:
		c.Operation.Destroy = true
	}
	for _, operand := range operands {
		c.Stacks = append(c.Stacks, cleanStackName(operand))
	}
	return nil
}

func cleanStackName(name string) string {
	if name == "./" {
		return "."
	}
	return strings.TrimSuffix(strings.TrimPrefix(strings.TrimSuffix(name, ","), "./"), "/")
}

func (c *Command) validate() error {
	named := c.Project != (Project{})
	hasStacks := named || len(c.Stacks)+len(c.Environments) > 0
	hasSkipReason := strings.TrimSpace(c.Override.Reason) != "" && len(c.Override.Reason) <= skipReasonMax
	switch {
	case c.Verb == VerbApprove && hasStacks:
		return problem.New(api.Invalid, "an approval covers all plans, so it names no stacks").WithHint("comment: assize approve")
	case c.Verb == VerbCancel && hasStacks:
		return problem.New(api.Invalid, "cancel stops all work of the pull request, so it names no stacks").WithHint("comment: assize cancel")
	case named && len(c.Stacks) > 0:
		return problem.New(api.Invalid, "a command names its stacks either as arguments or with -d, -p and -w")
	case c.Project.Name != "" && c.Project.Directory+c.Project.Workspace != "":
		return problem.New(api.Invalid, "-p cannot be combined with -d or -w")
	case c.Operation.Destroy && (!hasStacks || len(c.Environments) > 0):
		return problem.New(api.Invalid, "a destroy must name its stacks").WithHint("comment: assize destroy STACK")
	case c.Verb == VerbSkip && (!hasStacks || !hasSkipReason):
		return problem.New(api.Invalid, "a skip needs its stacks, and a reason of at most %d bytes", skipReasonMax).WithHint(`comment: assize skip STACK --reason "TEXT"`)
	case c.Verb == VerbPlan && len(c.Except) > 0 && len(c.Stacks)+len(c.Environments) == 0:
		return problem.New(api.Invalid, "every affected stack is planned").WithHint(`to merge without applying one, comment: assize skip STACK --reason "TEXT"`)
	case c.Verb == VerbOverride && strings.TrimSpace(c.Override.Reason) == "":
		return problem.New(api.Invalid, "an override needs a reason").WithHint(`comment: assize override STACK --reason "TEXT"`)
	}
	if err := run.ValidateText("reason", c.Override.Reason); err != nil {
		return err
	}
	return run.ValidateOperation(c.Operation)
}

// Arguments returns the details of the command's audit entry.
func (c Command) Arguments() map[string]string {
	arguments := map[string]string{"operation": strings.Join(c.Operation.Parts(), " "), "policy": c.Override.Policy, "reason": c.Override.Reason}
	maps.DeleteFunc(arguments, func(_, value string) bool { return value == "" })
	return arguments
}

// An AuditedCommand is a comment command with its outcome.
type AuditedCommand struct {
	Command
	Login    string
	Accepted bool
}
