package daemon

import (
	"fmt"
	"strings"
	"testing"
)

func TestHostSettings(t *testing.T) {
	data := t.TempDir()
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy", AgentTokenVariable} {
		t.Setenv(name, "")
	}
	t.Setenv("ASSIZE_DATA", data)
	t.Setenv("CORP", "hunter22")
	for settings, want := range map[string]string{
		"RUN_DISK=256 RUN_CPUS=1 DISK_RESERVE=auto RUN_ENV=CORP,CORP, RUN_MOUNT=/usr,": "<nil>",
		"RUN_DISK=1":                        "256 MiB",
		"RUN_DISK=10G":                      "ASSIZE_RUN_DISK",
		"RUN_CPUS=0":                        "1 to 1024",
		"DISK_RESERVE=0":                    "ASSIZE_DISK_RESERVE",
		"DISK_RESERVE=-1":                   "16 MiB",
		"RUN_DISK=300 UNCONFINED_RUNS=true": "only to local sandboxes",
		"RUN_CPUS=2 EXECUTOR=kubernetes":    "pod template",
		"RUN_MOUNT=" + data:                 "must not read",
		"RUN_ENV=CORP=hunter22":             "only names",
		"RUN_ENV=MISSING":                   "not set",
		"RUN_ENV=ASSIZE_ARTIFACT_KEY":       "reserved",
		"RUN_ENV=https_proxy":               "already use",
		"ALLOW_NETWORK=*:443":               "needs HTTPS_PROXY",
	} {
		t.Run("", func(t *testing.T) {
			for entry := range strings.FieldsSeq(settings) {
				name, value, _ := strings.Cut(entry, "=")
				t.Setenv("ASSIZE_"+name, value)
			}
			_, err := ReadHost()
			if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hunter22") {
				t.Errorf("%s: got %s, want %s", settings, got, want)
			}
		})
	}
}
