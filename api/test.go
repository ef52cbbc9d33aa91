package api

// A PolicyTest is the output of `assize policy test --format json`: every policy that was tested.
type PolicyTest struct {
	Outcome  Outcome        `json:"outcome"` // the worst of the policies
	Policies []TestedPolicy `json:"policies"`
}

// A TestedPolicy is one policy with the results of its fixtures and tests. It passes if all
// expectations hold and coverage is sufficient, and is errored if it could not be tested.
type TestedPolicy struct {
	Path      string       `json:"path"`
	Engine    Language     `json:"engine"`
	Evaluator string       `json:"evaluator"`
	Digest    string       `json:"digest"`
	Outcome   Outcome      `json:"outcome"`
	Plans     []TestedPlan `json:"plans"`
	Tests     []RegoTest   `json:"tests"`    // those in test files, such as *_test.rego
	Untested  []string     `json:"untested"` // gaps in the fixtures
	Mutation  *Mutation    `json:"mutation,omitempty"`
	Unmutated string       `json:"unmutated,omitempty"` // why no mutant was tried, if mutation was requested
	Coverage  *Coverage    `json:"coverage,omitempty"`
	Error     string       `json:"error,omitempty"`
	Hint      string       `json:"hint,omitempty"`
}

// A TestedPlan is one fixture. It passes if the policy's result is the expected one, and is errored
// if that cannot be determined.
type TestedPlan struct {
	Name       string   `json:"name"`            // of the file, without .json
	Outcome    Outcome  `json:"outcome"`         // of the comparison
	Judged     Outcome  `json:"judged"`          // the policy's outcome; "" if it was not evaluated
	Missing    []string `json:"missing"`         // expected but not found, as lines of a .want file
	Unexpected []string `json:"unexpected"`      // found and not wanted
	Wrote      string   `json:"wrote,omitempty"` // path of the .want file, where --update wrote it
	Error      string   `json:"error,omitempty"`
	Hint       string   `json:"hint,omitempty"`
}

// Skipped is the outcome of a test that did not run. It does not count as a pass.
const Skipped Outcome = "skipped"

// A RegoTest is one test in Rego: passed, failed, errored or skipped.
type RegoTest struct {
	Name     string  `json:"name"`     // data.main.test_x
	Position string  `json:"position"` // file:line
	Outcome  Outcome `json:"outcome"`
	Error    string  `json:"error,omitempty"`
}

// A Mutation is the result of mutation testing a policy. A survivor is a weakened policy that no
// fixture or test distinguishes from the original, so a similar mistake would go unnoticed.
type Mutation struct {
	Mutants   int      `json:"mutants"` // that were tried
	Left      int      `json:"left"`    // mutants skipped because there are too many
	Survivors []Mutant `json:"survivors"`
}

// A Mutant is one way to weaken a policy.
type Mutant struct {
	Position string `json:"position"` // file:line
	Rule     string `json:"rule"`     // "" if the change is outside any rule
	Change   string `json:"change"`   // description of the mutation
	Tell     string `json:"tell"`     // description of a plan that would detect it
}

// Coverage describes which parts of a policy the fixtures exercised.
type Coverage struct {
	Rules []RuleCount `json:"rules"` // changes examined by each rule, over all fixtures
	Idle  []string    `json:"idle"`  // the rules that found nothing in any fixture
	Files []FileLines `json:"files"` // lines, if the language supports line coverage
}

// FileLines are the lines of one file that were evaluated, and those that were
// not. Lines that cannot be evaluated are in neither.
type FileLines struct {
	File    string `json:"file"`
	Covered []int  `json:"covered"`
	Missed  []int  `json:"missed"`
}

// A Replay is the output of `assize policy replay --format json`: a candidate's results on stored
// plans, compared with the current policies'. It passes if no plan would be newly refused, and is
// errored if a plan could not be read or either side could not evaluate one.
type Replay struct {
	Outcome   Outcome          `json:"outcome"`
	Present   []ReplayedPolicy `json:"present"`
	Candidate []ReplayedPolicy `json:"candidate"`
	Counts    ReplayCounts     `json:"counts"`
	Plans     []ReplayedPlan   `json:"plans"` // the plans that differ, sorted by path
}

// A ReplayedPolicy is one policy of one side.
type ReplayedPolicy struct {
	Path        string      `json:"path"`
	Engine      Language    `json:"engine"`
	Digest      string      `json:"digest"`
	Enforcement Enforcement `json:"enforcement"`
}

// ReplayCounts sums the plans of a [Replay]; each is counted once below Plans.
type ReplayCounts struct {
	Plans        int `json:"plans"`
	Same         int `json:"same"`
	NewlyRefused int `json:"newly_refused"`
	NewlyPassed  int `json:"newly_passed"`
	NewlyErrored int `json:"newly_errored"`
	NewlyJudged  int `json:"newly_judged"`
	Unjudged     int `json:"unjudged"` // by either side
	Findings     int `json:"findings"` // same outcome, different findings
	Unread       int `json:"unread"`
}

// A Difference classifies a candidate's effect on one plan.
type Difference string

// The values of [Difference].
const (
	Same         Difference = "same"
	NewlyRefused Difference = "newly_refused"
	NewlyPassed  Difference = "newly_passed"
	NewlyErrored Difference = "newly_errored" // only the candidate fails to evaluate the plan
	NewlyJudged  Difference = "newly_judged"  // only the current policies fail to evaluate the plan
	Unjudged     Difference = "unjudged"      // neither side can evaluate the plan
	OtherFinding Difference = "findings"
	Unread       Difference = "unread" // the plan cannot be read
)

// A ReplayedPlan holds both sides' results for one stored plan.
type ReplayedPlan struct {
	Path       string     `json:"path"`
	Digest     string     `json:"digest"`
	Difference Difference `json:"difference"`
	Present    Outcome    `json:"present"`
	Candidate  Outcome    `json:"candidate"`
	Added      []Finding  `json:"added"`   // by the candidate; the first hundred
	Removed    []Finding  `json:"removed"` // found only by the current policies; the first hundred
	MoreAdded  int        `json:"more_added,omitempty"`
	MoreGone   int        `json:"more_removed,omitempty"`
	Error      string     `json:"error,omitempty"` // why the plan cannot be read
	Hint       string     `json:"hint,omitempty"`

	Errors []ReplayedError `json:"errors,omitempty"` // of policies that could not evaluate the plan
}

// A ReplayedError is why a policy of one side could not evaluate a stored plan.
type ReplayedError struct {
	Side   string `json:"side"` // present or candidate
	Policy string `json:"policy"`
	Error  string `json:"error"`
	Hint   string `json:"hint,omitempty"`
}
