package confine

import (
	"bytes"
	"strings"
	"testing"
)

func TestArguments(t *testing.T) {
	t.Parallel()
	want := Task{Work: "judge", Limits: Limits{}.OrDefault()}
	work, got, err := parseArguments(want.childArguments())
	if err != nil || work != want.Work || got.Memory != want.Limits.Memory || got.CPU != want.Limits.CPU {
		t.Errorf("got %s %+v %v", work, got, err)
	}
	for _, args := range [][]string{nil, {Argument}, {Argument, "judge", "1"}, {Argument, "judge", "0", "1"}, {Argument, "judge", "1", "0"},
		{Argument, "judge", "x", "1"}, {Argument, "judge", "-1", "1"}, {Argument, "judge", "1", "1", "1"}, {"judge", Argument, "1", "1"}} {
		if _, _, err := parseArguments(args); err == nil {
			t.Errorf("%q is accepted", args)
		}
	}
}

// FuzzAnswer checks that a child's output is either exactly one frame or an error.
func FuzzAnswer(f *testing.F) {
	for _, body := range []string{"", "{}", "a longer answer"} {
		var frame bytes.Buffer
		if err := writeFrame(&frame, []byte(body)); err != nil {
			f.Fatal(err)
		}
		f.Add(frame.Bytes())
		f.Add(append(frame.Bytes(), 'x'))
		f.Add(frame.Bytes()[:frame.Len()/2])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if body, size, err := readResponse(bytes.NewReader(data), 10); err == nil && (len(body) != size || size > 10) {
			t.Errorf("read %d bytes, declared size %d", len(body), size)
		}
	})
}

func TestMalformedRequestGetsNoResponse(t *testing.T) {
	t.Parallel()
	handle := func(_, _ []byte) ([]byte, bool) { return []byte("response"), true }
	for _, in := range []string{"", "\x00", "\x00\x00\x00\x00\x00\x00\x00\x02{}", "\xff\xff\xff\xff\xff\xff\xff\xff", "\x00\x00\x00\x00\x00\x00\x00\x05{\"x\":"} {
		var out bytes.Buffer
		if err := serveRequests(handle, strings.NewReader(in), &out, func() {}); err == nil || out.Len() > 0 {
			t.Errorf("%q: %v, answered %q", in, err, out.String())
		}
	}
}
