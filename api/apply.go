package api

// A Refusal is one reason why the gate refused an apply. It is a normal result, not an error.
type Refusal struct {
	What    string `json:"what"` // what has changed or is missing: a code of docs/reference/refusals.md
	Message string `json:"message"`
	Hint    string `json:"hint"` // suggested next command
}

// An ApplyOutcome is the result of an apply. The zero value is not valid.
type ApplyOutcome string

const (
	ApplyDone     ApplyOutcome = "applied"
	ApplyRefused  ApplyOutcome = "refused"  // a bound input changed; nothing was applied
	ApplyViolated ApplyOutcome = "violated" // a policy denied or errored; nothing was applied
	ApplyFailed   ApplyOutcome = "failed"   // an error; if the apply had started, State describes the state
)

// Applied is the output of `assize apply --json`.
type Applied struct {
	Outcome  ApplyOutcome `json:"outcome"`
	Warrant  string       `json:"warrant"` // its checksum; "" if no warrant could be opened
	Run      string       `json:"run"`     // the warrant's
	Summary  Summary      `json:"summary"` // the planned changes
	Refusals []Refusal    `json:"refusals"`
	Policies []Verdict    `json:"policies"` // from the applier's policies, at apply time
	Findings []Finding    `json:"findings"`

	Composition *Composition `json:"composition"` // of the applier's verdicts; null if no policy was evaluated
	Overrides   []Override   `json:"overrides"`   // those that let a soft failure pass

	State *State `json:"state"` // after the apply; null if it did not start or the state is unreadable
	Error string `json:"error,omitempty"`
	Hint  string `json:"hint,omitempty"`

	Warnings []string `json:"warnings,omitempty"`

	Diagnostics        []Diagnostic `json:"diagnostics,omitempty"` // errors first
	DiagnosticsOmitted int          `json:"diagnostics_omitted,omitempty"`
	Apply              *ApplyResult `json:"apply,omitempty"` // set once an apply has ended

	Timings *Timings `json:"timings,omitempty"` // of this command
}
