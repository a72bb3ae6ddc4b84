package page

import (
	"bytes"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func TestAFrameOfZstdStatesItsSize(t *testing.T) {
	for _, text := range []string{"a", "ab", "the quick brown fox jumps over 13 lazy dogs; "} {
		all := bytes.Repeat([]byte(text), 3000)
		for level := range MaxLevel + 1 {
			for _, size := range []int{1, 2, 7, 10, 31, 100, 255, 256, 257, 1024, 1025, 3000} {
				const before = "levels"
				stored, err := Zstd.Compress([]byte(before), all[:size], level)
				if err != nil || !bytes.HasPrefix(stored, []byte(before)) {
					t.Fatalf("%q, %v", stored, err)
				}
				frame := stored[len(before):]
				var h zstd.Header
				if err := h.Decode(frame); err != nil || !h.HasFCS || h.FrameContentSize != uint64(size) {
					t.Errorf("level %d, %d bytes: the header is %+v, %v", level, size, h, err)
				}
				if h.FirstBlock.CompressedSize > size {
					t.Errorf("level %d: a block of %d bytes exceeds the window of %d", level, h.FirstBlock.CompressedSize, size)
				}
				if got, err := Zstd.Decompress(nil, frame, size); err != nil || !bytes.Equal(got, all[:size]) {
					t.Errorf("level %d, %d bytes: got %q, %v", level, size, got, err)
				}
			}
		}
	}
}
