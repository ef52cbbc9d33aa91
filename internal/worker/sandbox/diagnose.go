package sandbox

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// Diagnose returns advice for each setting of this host that can prevent sandboxes, or "" if it finds none. Call it only
// after a sandbox has failed to start, because such a setting alone does not prove that sandboxes fail.
func Diagnose() string { return diagnoseNamespaces(os.DirFS("/"), os.Geteuid()) }

func diagnoseNamespaces(root fs.FS, uid int) string {
	read := func(name string) string {
		data, _ := fs.ReadFile(root, name) // most of these files exist only on some distributions
		return strings.TrimSpace(string(data))
	}
	exists := func(name string) bool {
		_, err := fs.Stat(root, name)
		return err == nil
	}
	var fixes []string
	var major, minor int
	if _, err := fmt.Sscanf(read("proc/sys/kernel/osrelease"), "%d.%d", &major, &minor); err == nil && (major < 5 || major == 5 && minor < 14) {
		fixes = append(fixes, fmt.Sprintf("Linux %d.%d is too old for sandboxes: upgrade to 5.14 or later.", major, minor))
	}
	if read("proc/sys/user/max_user_namespaces") == "0" {
		fixes = append(fixes, "User namespaces are disabled: set the sysctl user.max_user_namespaces=10000.")
	}
	if uid != 0 && read("proc/sys/kernel/unprivileged_userns_clone") == "0" {
		fixes = append(fixes, "Only root can create user namespaces: set the sysctl kernel.unprivileged_userns_clone=1.")
	}
	container := exists(".dockerenv") || exists("run/.containerenv")
	if container && (strings.Contains(read("proc/self/status"), "Seccomp:\t2") || strings.Contains(read("proc/self/mounts"), " /proc/sys ")) {
		fixes = append(fixes, "The container's profile forbids sandboxes: pass --security-opt for seccomp=unconfined, apparmor=unconfined and systempaths=unconfined.")
	}
	// A process that runs under Assize's AppArmor profile has the label "assize (unconfined)", and needs no advice on
	// AppArmor.
	if read("proc/sys/kernel/apparmor_restrict_unprivileged_userns") == "1" && !strings.HasSuffix(read("proc/self/attr/current"), "(unconfined)") {
		const load = "copy deploy/apparmor/assize to /etc/apparmor.d, run apparmor_parser -r /etc/apparmor.d/assize"
		if container {
			fixes = append(fixes, "The host's AppArmor restricts user namespaces: on the host, "+load+", and start the container with apparmor=assize.")
		} else if uid != 0 {
			fixes = append(fixes, "AppArmor restricts user namespaces: install assize in /usr/bin or /usr/local/bin, "+load+", and restart assize.")
		}
	}
	return strings.Join(fixes, " ")
}
