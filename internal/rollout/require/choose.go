package require

import "slices"

// A Lookup returns the requirements that some settings declare for a key, and whether they have that stack.
type Lookup func(key string) (s Set, found bool, err error)

// A Branch gives access to the settings of a branch.
type Branch struct {
	Tip  Lookup // reads the branch's tip; for a stack that the tip lacks, it returns the requirements of a new stack
	Last Lookup // reads the last commit that had the stack; called only if the tip lacks the stack
}

// Sources are the settings that are involved in one change.
type Sources struct {
	Default     Branch
	Environment *Branch // the environment branch that the change targets; nil if it targets the default branch
	Head        Lookup  // looks up a stack's requirements in the change's own settings

	// Elsewhere looks up the requirements of a stack that belongs to another environment branch, and returns the zero
	// value for any other stack. Elsewhere may be nil.
	Elsewhere Lookup

	// Retired maps a stack's current key to its earlier keys, under which the default branch may last have declared the
	// stack's requirements.
	Retired map[string][]string
}

// A Choice is the result of [Choose].
type Choice struct {
	Requires   Set
	Lowers     Set  // the part of Requires that the settings no longer declare once the change is merged
	HasHistory bool // a branch has, or once had, a stack with the key
}

// ForLowering returns the requirements for merging a change that lowers a stack's requirements. Such a merge needs at
// least one approval, even if the stack needs none. The author or an approver can meet the requirement of a team.
func (c Choice) ForLowering() Set {
	return Set{Approvals: max(1, c.Requires.Approvals), Teams: c.Lowers.Teams, CodeOwner: c.Requires.CodeOwner, Owners: c.Requires.Owners}
}

// Choose returns the requirements of a change to a stack. otherKeys are the keys that the same stack has in other
// commits. The change's own settings never count.
func Choose(from Sources, key string, otherKeys ...string) (Choice, error) {
	var c Choice
	for _, k := range slices.Concat(otherKeys, []string{key}) {
		declared, found, err := from.lookUp(k)
		if err != nil {
			return Choice{}, err
		}
		c.Requires = c.Requires.Strictest(declared)
		c.HasHistory = found
	}

	later, _, err := from.afterMerge().lookUp(key)
	if err != nil {
		return Choice{}, err
	}
	c.Lowers = c.Requires.LoweredBy(later)
	return c, nil
}

// lookUp returns the requirements that the default branch declares for a key. If the default branch lacks the stack,
// the requirements that it last declared still hold, and the stack's own branch can add to them.
func (from Sources) lookUp(key string) (Set, bool, error) {
	declared, found, err := from.Default.Tip(key)
	if found || err != nil {
		return declared, found, err
	}
	last, found, err := from.Default.Last(key)
	if err != nil {
		return Set{}, false, err
	}
	if found {
		declared = last
	} else if declared, err = from.addRetired(declared, key); err != nil {
		return Set{}, false, err
	}

	for _, lookUp := range from.listEnvironments() {
		own, has, err := lookUp(key)
		if err != nil {
			return Set{}, false, err
		}
		declared = declared.Strictest(own)
		found = found || has
	}
	return declared, found, nil
}

// addRetired returns declared, tightened by the requirements that the default branch last declared for the stack under
// its earlier keys.
func (from Sources) addRetired(declared Set, key string) (Set, error) {
	for _, earlier := range from.Retired[key] {
		last, found, err := from.Default.Last(earlier)
		if err != nil {
			return Set{}, err
		}
		if found {
			declared = declared.Strictest(last)
		}
	}
	return declared, nil
}

func (from Sources) listEnvironments() (all []Lookup) {
	if from.Elsewhere != nil {
		all = append(all, from.Elsewhere)
	}
	if from.Environment != nil {
		all = append(all, from.Environment.lookUp)
	}
	return all
}

// lookUp returns the requirements that the branch declares for a stack, at its tip or else in the last commit that had
// the stack. It returns the zero value if the branch has never had the stack.
func (b Branch) lookUp(key string) (Set, bool, error) {
	for _, lookUp := range []Lookup{b.Tip, b.Last} {
		if declared, found, err := lookUp(key); found || err != nil {
			return declared, found, err
		}
	}
	return Set{}, false, nil
}

func (from Sources) afterMerge() Sources {
	if from.Environment == nil {
		from.Default.Tip = from.Head
	} else {
		from.Environment = &Branch{Tip: from.Head, Last: from.Environment.Last}
	}
	return from
}
