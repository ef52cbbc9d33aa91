package identity

import (
	"fmt"
	"testing"
	"time"
)

func TestTemplateMatchesChain(t *testing.T) {
	for _, text := range []string{"", "digest", "previous", `"previous":"`, `"digest":"",`, "0}", "<\x00\xff\u2028\\"} {
		e := Entry{At: time.Unix(1, 2345), Action: text, Object: text, Principal: Principal{Name: text}, Scope: Scope{Stack: text},
			Detail: map[string]string{text: "", "z": text}}
		for _, previous := range []Entry{{}, {Sequence: 1<<40 - 1, Digest: digestOf(nil)}} {
			template, err := e.Template()
			body := fmt.Appendf(nil, "%s%s%s%d}", template.Before, previous.Digest, template.Between, previous.Sequence+1)
			if err != nil || digestOf(body) != Chain(previous, e).Digest {
				t.Errorf("%q: %s, %v", text, body, err)
			}
		}
	}
}
