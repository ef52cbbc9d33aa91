package sandbox

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestDiagnose(t *testing.T) {
	const restrict = "proc/sys/kernel/apparmor_restrict_unprivileged_userns"
	for name, c := range map[string]struct {
		files map[string]string
		uid   int
		want  string
	}{
		"healthy":             {map[string]string{"proc/sys/kernel/osrelease": "5.14.0-427.el9", restrict: "0"}, 1000, ""},
		"RHEL 8":              {map[string]string{"proc/sys/kernel/osrelease": "4.18.0-553.el8"}, 0, "upgrade to 5.14"},
		"disabled":            {map[string]string{"proc/sys/user/max_user_namespaces": "0"}, 0, "user.max_user_namespaces=10000"},
		"hardened Debian":     {map[string]string{"proc/sys/kernel/unprivileged_userns_clone": "0"}, 1000, "unprivileged_userns_clone=1"},
		"Ubuntu":              {map[string]string{restrict: "1", "proc/self/attr/current": "unconfined"}, 1000, "apparmor_parser -r"},
		"Ubuntu as root":      {map[string]string{restrict: "1"}, 0, ""},
		"Ubuntu with profile": {map[string]string{restrict: "1", "proc/self/attr/current": "assize (unconfined)"}, 1000, ""},
		"Docker":              {map[string]string{".dockerenv": "", "proc/self/status": "Seccomp:\t2"}, 65532, "seccomp=unconfined"},
		"Docker on Ubuntu":    {map[string]string{".dockerenv": "", restrict: "1"}, 65532, "apparmor=assize"},
	} {
		root := fstest.MapFS{}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		if got := diagnoseNamespaces(root, c.uid); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
