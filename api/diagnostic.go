package api

// The severities of a [Diagnostic].
const (
	SeverityError   = "error"
	SeverityWarning = "warning"
)

// A Diagnostic is an error or a warning from the tool or a hook. It contains no sensitive value.
type Diagnostic struct {
	Severity string `json:"severity" doc:"error or warning"`
	Step     string `json:"step" doc:"init, plan, apply or the name of a hook"`
	Summary  string `json:"summary"`
	Detail   string `json:"detail,omitempty" doc:"may have several lines; omitted with plan_output: summary"`
	File     string `json:"file,omitempty" doc:"relative to the root of the repository or the upload"`
	Line     int    `json:"line,omitempty"`
	Address  string `json:"address,omitempty" doc:"of the resource"`
	Snippet  string `json:"snippet,omitempty" doc:"the source lines and values that the tool quotes; omitted with plan_output: summary"`
	Code     string `json:"code,omitempty" doc:"unit_skipped or unit_failed, for those two reports about a Terragrunt unit; outputs_unchanged or outputs_new after a failed preview"`
}

// An ApplyResult says how far an apply got. It contains no sensitive value.
type ApplyResult struct {
	Complete   bool           `json:"complete,omitempty" doc:"the tool applied the whole plan, even if a later step failed"`
	Done       AddressList    `json:"done"`
	Failed     AddressList    `json:"failed" doc:"started and not completed"`
	NotStarted AddressList    `json:"not_started"`
	Outputs    []OutputResult `json:"outputs,omitempty" doc:"root outputs that the apply changed"`
	// OutputsOmitted counts the changed outputs beyond the limit.
	OutputsOmitted int `json:"outputs_omitted,omitempty"`
}

// An AddressList counts resources and names the first ones.
type AddressList struct {
	Count     int      `json:"count"`
	Addresses []string `json:"addresses,omitempty"`
}

// An OutputResult is a root output after an apply.
type OutputResult struct {
	Name  string `json:"name"`
	Value string `json:"value,omitempty" doc:"JSON, or a note in parentheses; omitted with plan_output: summary"`
}

// A HookSection is plain text that a hook adds to the pull request comment.
type HookSection struct {
	Hook string `json:"hook"` // such as post-plan
	Text string `json:"text"`
}
