package diagnostic

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var repeatNote = lazy.Regexp(`\s*This error occurred (\d{1,9}) times\.$`)

// withRepeats returns d with a note of how often it occurred.
func withRepeats(d api.Diagnostic, times int) api.Diagnostic {
	if times > 1 {
		d.Detail = strings.TrimSpace(fmt.Sprintf("%s\n\nThis error occurred %d times.", d.Detail, min(times, 999_999_999)))
	}
	return d
}

// mergeRepeats merges equal diagnostics and counts the errors among them. Masking can make errors
// equal that were counted before.
func mergeRepeats(all []api.Diagnostic) (merged []api.Diagnostic) {
	counts := map[api.Diagnostic]int{}
	for _, d := range all {
		times := 1
		if m := repeatNote().FindStringSubmatch(d.Detail); m != nil && isError(d) {
			d.Detail = strings.TrimSuffix(d.Detail, m[0])
			times, _ = strconv.Atoi(m[1])
		}
		if _, repeated := counts[d]; !repeated {
			merged = append(merged, d)
		}
		counts[d] += times
	}
	for i, d := range merged {
		if isError(d) {
			merged[i] = withRepeats(d, counts[d])
		}
	}
	return merged
}

// withDetail replaces the detail of d, but not its count of repeats.
func withDetail(d api.Diagnostic, detail string) api.Diagnostic {
	d.Detail = detail + repeatNote().FindString(d.Detail)
	return d
}
