package daemon

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// quickPace returns a pace for tests: half a second, and a second more for each KB.
func quickPace() pace { return pace{idleTimeout: 500 * time.Millisecond, minRate: 1 << 10} }

// TestSlowClients checks that a stalled client is dropped quickly, that a steady one may take much
// longer, and that the deadline ends with the request's last byte.
func TestSlowClients(t *testing.T) {
	t.Parallel()
	type outcome struct {
		read int64
		err  error
	}
	seen := make(chan outcome, 1)
	s := httptest.NewServer(quickPace().limitSlowClients(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n, err := io.Copy(io.Discard, r.Body)
		seen <- outcome{n, err}
		time.Sleep(quickPace().idleTimeout * 3 / 2) // the response may be slow
		if err == nil && r.Context().Err() != nil {
			t.Errorf("%s: a request that had ended was cut off", r.URL)
		}
		_, _ = io.WriteString(w, "done")
	})))
	defer s.Close()
	for name, c := range map[string]struct {
		bytes, each int
		pause       time.Duration
		whole       bool
	}{
		"at once":       {bytes: 100, each: 100, whole: true},
		"nothing":       {bytes: 100, each: 0, pause: time.Second},
		"a byte a time": {bytes: 1000, each: 1, pause: 20 * time.Millisecond},
		"steadily":      {bytes: 16 << 10, each: 1 << 10, pause: 60 * time.Millisecond, whole: true},
	} {
		conn, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(conn, "POST /%s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n", strings.ReplaceAll(name, " ", "-"), c.bytes)
		go func() {
			for sent := 0; c.each > 0 && sent < c.bytes; sent += c.each {
				if _, err := conn.Write(make([]byte, c.each)); err != nil {
					return
				}
				time.Sleep(c.pause)
			}
		}()
		got := <-seen
		if c.whole != (got.err == nil) {
			t.Errorf("%s: %d bytes and %v", name, got.read, got.err)
		}
		if c.whole {
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			if err != nil || response.StatusCode != 200 {
				t.Errorf("%s: %v", name, err)
			}
		}
		conn.Close()
	}
}

// TestSlowReaders checks that a response times out if the client does not read it.
func TestSlowReaders(t *testing.T) {
	t.Parallel()
	ended := make(chan error, 1)
	s := httptest.NewServer(quickPace().limitSlowClients(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, err := w.Write(make([]byte, 64<<20))
		ended <- err
	})))
	defer s.Close()
	conn, err := net.Dial("tcp", s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
	select {
	case err := <-ended:
		if err == nil {
			t.Error("the whole response was sent to a client that does not read")
		}
	case <-time.After(time.Minute):
		t.Error("it still waits for the reader")
	}
}

// TestUnreadBody checks that a handler that ignores the body responds at once, and that a stalled
// client's connection is closed.
func TestUnreadBody(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(quickPace().limitSlowClients(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })))
	defer s.Close()
	conn, err := net.Dial("tcp", s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nx")
	if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	output, err := io.ReadAll(conn)
	if err != nil || !strings.HasPrefix(string(output), "HTTP/1.1 403") {
		t.Errorf("%q %v", output, err)
	}
}

// TestSlowClientsOfHTTP2 checks that a stalled stream is dropped while others on its connection
// continue.
func TestSlowClientsOfHTTP2(t *testing.T) {
	t.Parallel()
	type outcome struct {
		read int64
		err  error
	}
	seen := make(chan outcome, 1)
	s := httptest.NewUnstartedServer(quickPace().limitSlowClients(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 2 {
			t.Errorf("%s", r.Proto)
		}
		time.Sleep(quickPace().idleTimeout * 3 / 2) // before it reads the body
		n, err := io.Copy(io.Discard, r.Body)
		time.Sleep(quickPace().idleTimeout * 3 / 2)
		seen <- outcome{n, err}
		_, _ = io.WriteString(w, "done")
	})))
	s.EnableHTTP2 = true
	s.StartTLS()
	defer s.Close()
	post := func(body io.Reader) (*http.Response, error) {
		req, err := http.NewRequestWithContext(t.Context(), "POST", s.URL, body)
		if err != nil {
			t.Fatal(err)
		}
		return s.Client().Do(req)
	}
	res, err := post(strings.NewReader("at once"))
	if got := <-seen; err != nil || got.err != nil || got.read != 7 {
		t.Fatalf("%+v %v", got, err)
	}
	res.Body.Close()
	silent, sender := io.Pipe()
	defer sender.Close()
	ended := make(chan error, 1)
	go func() {
		res, err := post(silent)
		if err == nil {
			res.Body.Close()
		}
		ended <- err
	}()
	select {
	case got := <-seen:
		if got.err == nil {
			t.Errorf("%+v, and nothing was sent", got)
		}
	case <-time.After(time.Minute):
		t.Fatal("it still waits for a client that is silent")
	}
	res, err = post(strings.NewReader("another"))
	if got := <-seen; err != nil || got.err != nil {
		t.Fatalf("the connection did not live on: %+v %v", got, err)
	}
	res.Body.Close()
	sender.Close()
	<-ended
}
