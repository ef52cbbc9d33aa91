package confine

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
)

// maxFrame is the largest length that a frame's header may announce. A larger length is treated as corrupt input.
const maxFrame = 1 << 40

// writeFrame writes data with an eight-byte length prefix.
func writeFrame(w io.Writer, data []byte) error {
	if _, err := w.Write(binary.BigEndian.AppendUint64(nil, uint64(len(data)))); err != nil {
		return err
	}
	_, err := w.Write(data)
	return err
}

// readFrame reads one length-prefixed frame. Its buffer grows sixteenfold at a time, so a false length cannot allocate more
// than sixteen times the bytes received. A doubling buffer would need three times the size of a large plan.
func readFrame(r io.Reader) ([]byte, error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint64(head[:])
	if n > maxFrame {
		return nil, fmt.Errorf("a frame of %d bytes", n)
	}
	var data []byte
	for size := uint64(1 << 16); ; size *= 16 {
		grown := make([]byte, min(size, n))
		copy(grown, data)
		if got, err := io.ReadFull(r, grown[len(data):]); err != nil {
			return nil, fmt.Errorf("%d of %d bytes: %w", len(data)+got, n, err)
		}
		data = grown
		if size >= n {
			return data, nil
		}
	}
}

// writePair writes two frames: head as JSON, then raw.
func writePair(w io.Writer, head any, raw []byte) error {
	data, err := json.Marshal(head)
	if err != nil {
		return err
	}
	if err := writeFrame(w, data); err != nil {
		return err
	}
	return writeFrame(w, raw)
}

func readPair(r io.Reader) (head, raw []byte, err error) {
	if head, err = readFrame(r); err != nil {
		return nil, nil, err
	}
	raw, err = readFrame(r)
	return head, raw, err
}

// readResponse reads one frame of at most limit bytes. size is the announced or received length.
func readResponse(r io.Reader, limit int) (body []byte, size int, err error) {
	var head [8]byte
	if n, err := io.ReadFull(r, head[:]); err != nil {
		return nil, n, err
	}
	n := binary.BigEndian.Uint64(head[:])
	if n > uint64(limit) {
		return nil, limit + 1, fmt.Errorf("an answer of %d bytes", n)
	}
	var data bytes.Buffer
	got, err := io.CopyN(&data, r, int64(n))
	return data.Bytes(), int(got), err
}

// Decode decodes exactly one JSON value, and rejects unknown fields. Numbers keep their exact digits.
func Decode(data []byte, into any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	dec.UseNumber()
	if err := dec.Decode(into); err != nil {
		return err
	}
	if _, err := dec.Token(); err != io.EOF {
		return fmt.Errorf("unexpected data after the JSON value")
	}
	return nil
}
