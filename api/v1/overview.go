package v1

// An Overview lists what needs attention, with at most 200 entries per list.
type Overview struct {
	Waiting []Run   `json:"waiting" doc:"for an override, an approval or a recovery"`
	Failed  []Run   `json:"failed" doc:"each is its stack's last attempt at a change"`
	Drifted []Run   `json:"drifted"`
	Locked  []Stack `json:"locked" doc:"other than by a run"`
}

// ShowOverview gets the overview of the stacks that the caller may see.
type ShowOverview struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
}

// Route returns the method and path.
func (ShowOverview) Route() string { return "GET /v1/organisations/{organisation}/overview" }
