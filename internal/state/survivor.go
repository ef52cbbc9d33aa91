package state

import "time"

// A Stored is a state in the artifact store.
type Stored struct {
	Serial  int64
	Lineage string
	Written time.Time
}

// clockSkew is how far the artifact store's clock may be behind the server's.
const clockSkew = 15 * time.Minute

// MayBeNewer reports whether the stored state s could have been written after current, by an ordinary write or a forced
// one.
func (s Stored) MayBeNewer(current Stored) bool {
	head := Head{Serial: current.Serial, Lineage: current.Lineage}
	follows := head.checkSuccessor(Write{Serial: s.Serial, Lineage: s.Lineage}) == Fits
	return follows || s.Written.After(current.Written.Add(-clockSkew))
}

// Supersedes reports whether s is a later version of the state earlier, by both serial and write time. The two can
// disagree after a forced write, and then a person has to choose between the states.
func (s Stored) Supersedes(earlier Stored) bool {
	return s.Lineage == earlier.Lineage && s.Serial > earlier.Serial && !s.Written.Before(earlier.Written)
}
