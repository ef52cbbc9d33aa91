package identity

import "slices"

// A Set is a set of permissions, with one bit for each row of their table.
type Set uint64

// SetOf returns the set of these permissions. It drops unknown ones, which a later release may have stored.
func SetOf(list ...Permission) Set {
	return setWhere(func(m Meaning) bool { return slices.Contains(list, m.Permission) })
}

func setWhere(include func(Meaning) bool) (s Set) {
	for i, m := range permissions {
		if include(m) {
			s |= 1 << i
		}
	}
	return s
}

// Has reports whether p is in s.
func (s Set) Has(p Permission) bool { return s&SetOf(p) != 0 }

// Without returns the permissions of s that other lacks.
func (s Set) Without(other Set) Set { return s &^ other }

// At returns the permissions of s that apply at a level or below it.
func (s Set) At(level Level) Set {
	return s & setWhere(func(m Meaning) bool { return level != Nowhere && m.Deepest >= level })
}

// List returns the permissions in the order of their table.
func (s Set) List() (list []Permission) {
	for i, m := range permissions {
		if s&(1<<i) != 0 {
			list = append(list, m.Permission)
		}
	}
	return list
}

// Join returns the permissions' names, each after prefix.
func (s Set) Join(prefix string) (text string) {
	for _, p := range s.List() {
		text += prefix + string(p)
	}
	return text
}
