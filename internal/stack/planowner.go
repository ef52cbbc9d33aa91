package stack

// A PlanOwner is one of the two users of a checkout. Each has its own saved plans and its own last rollout, so
// that neither replaces the other's (docs/reference/mcp.md#whose-plans). The zero value is the person.
type PlanOwner string

// The owners of saved plans.
const (
	Person    PlanOwner = ""          // any caller of the command line
	Assistant PlanOwner = "assistant" // the MCP server
)

// FileName returns the name of the owner's copy of a file in a .assize directory.
func (o PlanOwner) FileName(name string) string {
	if o == Person {
		return name
	}
	return string(o) + "-" + name
}

// Other returns the checkout's other user.
func (o PlanOwner) Other() PlanOwner {
	if o == Person {
		return Assistant
	}
	return Person
}
