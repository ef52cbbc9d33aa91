package actions

import (
	"cmp"
	"path"
	"strings"
)

// Roles maps stack keys, ":instance" names and directory prefixes to cloud roles.
type Roles map[string]string

// For returns the role of a stack: by exact key, then instance, then longest prefix.
func (r Roles) For(key string) string {
	dir, instance, _ := strings.Cut(key, ":")
	role := cmp.Or(r[key], r[":"+instance])
	for ; role == "" && dir != path.Dir(dir); dir = path.Dir(dir) {
		role = cmp.Or(r[dir+"/"], r[dir])
	}
	return role
}
