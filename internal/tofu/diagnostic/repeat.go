package diagnostic

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var repeatNote = lazy.Regexp(`\s*This error occurred (\d{1,9}) times\.$`)

// withRepeats appends to a diagnostic's detail how often it occurred, if that is more than once. Runs store the count only
// in this sentence, and [mergeRepeats] reads it back, so its wording never changes.
func withRepeats(d api.Diagnostic, times int) api.Diagnostic {
	if times > 1 {
		d.Detail = strings.TrimSpace(fmt.Sprintf("%s\n\nThis error occurred %d times.", d.Detail, min(times, 999_999_999)))
	}
	return d
}

// mergeRepeats merges equal diagnostics, and notes in each merged error how often it occurred. It adds up earlier counts,
// because masking can make errors equal that were counted separately.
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

// withDetail replaces a diagnostic's detail, but keeps the closing sentence that says how often the error occurred.
func withDetail(d api.Diagnostic, detail string) api.Diagnostic {
	d.Detail = detail + repeatNote().FindString(d.Detail)
	return d
}
