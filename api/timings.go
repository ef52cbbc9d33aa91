package api

// Timings are the seconds of wall time that a run spent in each stage (docs/reference/runs.md#timings).
// A stage that was not observed is omitted.
type Timings struct {
	Download float64 `json:"download,omitempty" doc:"the tool, providers, modules and the run's files"`
	Init     float64 `json:"init,omitempty" doc:"without its downloads"`
	Refresh  float64 `json:"refresh,omitempty" doc:"derived from the tool's progress lines"`
	Plan     float64 `json:"plan,omitempty" doc:"without the refresh"`
	Policy   float64 `json:"policy,omitempty" doc:"converting the plan to JSON and evaluating it"`
	Apply    float64 `json:"apply,omitempty"`
}
