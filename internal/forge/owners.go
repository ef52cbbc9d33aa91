package forge

import "fmt"

// quorumFormat starts a list of code owners of which several must approve. No owner has a space.
const quorumFormat = "%d of"

// WithQuorum returns a list of code owners that needs n approvals.
func WithQuorum(n int, owners []string) []string {
	if n <= 1 || len(owners) == 0 {
		return owners
	}
	return append([]string{fmt.Sprintf(quorumFormat, n)}, owners...)
}

// SplitQuorum is the inverse of [WithQuorum].
func SplitQuorum(list []string) (n int, owners []string) {
	if len(list) > 1 {
		if _, err := fmt.Sscanf(list[0], quorumFormat, &n); err == nil {
			return n, list[1:]
		}
	}
	return 1, list
}
