package require

import "slices"

// A Lookup returns the requirements that some settings declare for a key, and whether they have that stack.
type Lookup func(key string) (s Set, found bool, err error)

// A Branch gives access to the settings of a branch.
type Branch struct {
	Tip  Lookup // for a stack that the tip lacks, it returns what a new one would get
	Last Lookup // the last commit that had the stack; asked only if the tip lacks it
}

// Sources are the settings that are involved in one change.
type Sources struct {
	Default     Branch
	Environment *Branch // the change's base, unless that is the default branch
	Head        Lookup  // the change itself

	// Elsewhere finds the stacks of the other environment branches, and returns the zero value for the rest. It may be nil.
	Elsewhere Lookup
}

// A Choice is the result of [Choose].
type Choice struct {
	Requires Set
	Lowers   Set // the part of Requires that the settings no longer declare once the change is merged
}

// Choose returns the requirements of a change to a stack. otherKeys are those that the same stack has
// in other commits. The change's own settings never count.
func Choose(from Sources, key string, otherKeys ...string) (Choice, error) {
	var requires Set
	for _, k := range slices.Concat(otherKeys, []string{key}) {
		declared, err := from.lookUp(k)
		if err != nil {
			return Choice{}, err
		}
		requires = requires.Strictest(declared)
	}

	later, err := from.afterMerge().lookUp(key)
	if err != nil {
		return Choice{}, err
	}
	return Choice{Requires: requires, Lowers: requires.LoweredBy(later)}, nil
}

// IsNew reports whether neither the default branch nor the change's base has ever had a stack with the key.
func (from Sources) IsNew(key string) bool {
	lookups := []Lookup{from.Default.Tip, from.Default.Last}
	if from.Environment != nil {
		lookups = append(lookups, from.Environment.Tip, from.Environment.Last)
	}
	for _, lookUp := range lookups {
		if _, found, err := lookUp(key); found || err != nil {
			return false
		}
	}
	return true
}

// lookUp returns what the default branch declares for a key. If it lacks the stack, what it last declared
// still holds, and the stack's own branch can add to that.
func (from Sources) lookUp(key string) (Set, error) {
	declared, found, err := from.Default.Tip(key)
	if found || err != nil {
		return declared, err
	}

	last, found, err := from.Default.Last(key)
	if err != nil {
		return Set{}, err
	}
	if found {
		declared = last
	}
	if from.Elsewhere != nil {
		own, _, err := from.Elsewhere(key)
		if err != nil {
			return Set{}, err
		}
		declared = declared.Strictest(own)
	}
	if from.Environment == nil {
		return declared, nil
	}

	own, err := from.Environment.lookUp(key)
	return declared.Strictest(own), err
}

// lookUp returns the zero value for a stack that the branch has never had.
func (b Branch) lookUp(key string) (Set, error) {
	for _, lookUp := range []Lookup{b.Tip, b.Last} {
		if declared, found, err := lookUp(key); found || err != nil {
			return declared, err
		}
	}
	return Set{}, nil
}

func (from Sources) afterMerge() Sources {
	if from.Environment == nil {
		from.Default.Tip = from.Head
	} else {
		from.Environment = &Branch{Tip: from.Head, Last: from.Environment.Last}
	}
	return from
}
