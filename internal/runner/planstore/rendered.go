package planstore

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu"
)

// RenderedName is the file that caches the JSON of the saved plan, after a line with its
// MAC. Rendering the JSON again loads every provider and costs almost as much as planning.
const RenderedName = "rendered"

// renderedMAC returns a MAC that ties a plan's JSON to its plan file, tool and providers, or nil if there is no key. A
// warrant is not signed, so its digests cannot prove that the JSON is genuine. The MAC's key is kept outside the checkout.
func renderedMAC(planDigest string, b api.Binding, raw []byte) []byte {
	dir := tofu.CacheDir("")
	if dir == "" {
		return nil
	}
	key := cacheKey(dir)
	if key == nil {
		return nil
	}
	mac := hmac.New(sha256.New, key)
	// The MAC covers the host name and boot ID, because a CI cache may carry the key to another
	// machine, where the cached JSON must not be trusted.
	host, _ := os.Hostname()
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	fmt.Fprintf(mac, "%q %q %q %q %q\n", host, boot, planDigest, b.Tool, b.LockFile)
	mac.Write(raw)
	return hex.AppendEncode(nil, mac.Sum(nil))
}

// cacheKey returns the user's random key, creating it if needed.
func cacheKey(dir string) []byte {
	if unlock, err := tofu.Lock(context.Background(), dir); err == nil {
		defer unlock()
	}
	file := filepath.Join(dir, "plan-key")
	fresh := []byte(rand.Text())
	if key, err := disk.ReadRegular(file); err == nil && len(key) >= len(fresh) {
		return key
	}
	if disk.WriteFile(file, fresh) != nil {
		return nil
	}
	return fresh
}

// CachePlan keeps the JSON of the saved plan. It ignores errors: the apply then renders the plan again.
func (s *Store) CachePlan(p *plan.Plan, b api.Binding) {
	// The JSON of an encrypted stack's plan is not cached, because it has the whole state in clear text.
	if s.work.EncryptsState() {
		return
	}
	if mac := renderedMAC(b.Plan, b, p.Raw); mac != nil {
		_ = disk.WriteFile(s.work.OwnerFile(RenderedName), slices.Concat(mac, []byte("\n"), p.Raw))
	}
}

// CachedPlan decodes a saved plan from its cached JSON, without running the tool. It returns nil if there is no valid cache.
func (s *Store) CachedPlan(v *Taken, b api.Binding) *plan.Plan {
	p, err := plan.Decode(s.LoadRendered(v, b))
	if err != nil || p.Digest != b.Document {
		return nil
	}
	return p
}

// LoadRendered returns the cached JSON of a saved plan, or nil.
func (s *Store) LoadRendered(v *Taken, b api.Binding) []byte {
	data, err := disk.ReadRegular(s.work.OwnerFile(RenderedName))
	stored, raw, _ := bytes.Cut(data, []byte("\n"))
	if err != nil || len(stored) == 0 || !hmac.Equal(stored, renderedMAC(v.Digest, b, raw)) {
		return nil
	}
	return raw
}
