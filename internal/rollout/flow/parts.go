package flow

// The decisions are divided into these parts. [State] has only what several of them share, and calls none of them.
// A part calls only the parts above it in this file.

// Reviews keeps the ledger of approvals, and says which of them count.
type Reviews struct{ state *State }

// Reviews returns the decisions about approvals.
func (st *State) Reviews() Reviews { return Reviews{st} }

// A Gate decides whether an apply or an automatic merge may start.
type Gate struct{ state *State }

// Gate returns the decisions about applies and merges.
func (st *State) Gate() Gate { return Gate{st} }

// Runs follows the rollout's runs, and selects those to start, release or stop.
type Runs struct{ state *State }

// Runs returns the decisions about runs.
func (st *State) Runs() Runs { return Runs{st} }

// A Refresh selects the commits and stacks to plan, and decides whether the rollout is still current.
type Refresh struct{ state *State }

// Refresh returns the decisions about what to plan.
func (st *State) Refresh() Refresh { return Refresh{st} }

// A Publisher decides what the forge shows: comments, checks and issues.
type Publisher struct{ state *State }

// Publisher returns the decisions about what the forge shows.
func (st *State) Publisher() Publisher { return Publisher{st} }

// A Dispatcher reads the commands in a pull request's comments and from the API, and answers them.
type Dispatcher struct{ state *State }

// Dispatcher returns the decisions about commands.
func (st *State) Dispatcher() Dispatcher { return Dispatcher{st} }

// A Branch follows the pushes to a branch, and keeps its stacks pending until they are applied.
type Branch struct{ state *State }

// Branch returns the decisions about pushes.
func (st *State) Branch() Branch { return Branch{st} }

// A Poller searches for a repository's lost events, and schedules its drift checks.
type Poller struct{ state *State }

// Poller returns the decisions about polling.
func (st *State) Poller() Poller { return Poller{st} }
