package page

import (
	"encoding/binary"
	"unsafe"

	"github.com/sluice-engine/sluice/columns/kernel"
)

// runs decodes the hybrid of run lengths and bit packing, some values at a time. It accepts what DecodeHybrid accepts.
type runs[T uint8 | uint32] struct {
	src   []byte // what was not decoded yet
	width int

	repeats uint64 // how often value follows
	value   T
	groups  uint64 // packed groups of the current run that follow
	// group[from:to] are the values of a packed group that were not returned yet.
	group    [8]T
	from, to int
}

// read fills dst with the next values.
func (r *runs[T]) read(dst []T) error {
	for len(dst) > 0 {
		n := 0
		var err error
		switch {
		case r.from < r.to:
			n = copy(dst, r.group[r.from:r.to])
			r.from += n
		case r.repeats > 0:
			n = int(min(r.repeats, uint64(len(dst))))
			r.repeats -= uint64(n)
			fill(dst[:n], r.value)
		case r.groups > 0:
			n, err = r.unpack(dst)
		default:
			if codes, ok := any(dst).([]uint32); ok {
				var read int
				n, read = decodeShortRuns(codes, r.src, r.width)
				r.src = r.src[read:]
			}
			err = r.nextRun()
		}
		if err != nil {
			return err
		}
		dst = dst[n:]
	}
	return nil
}

// nextRun reads the header of a run, and its value if it repeats one.
func (r *runs[T]) nextRun() error {
	head, n := binary.Uvarint(r.src)
	switch {
	case r.width > 32:
		return corruptf("values of %d bits", r.width)
	case n <= 0 || head>>1 == 0:
		return corruptf("a run of codes is invalid or truncated")
	}
	r.src = r.src[n:]
	if head&1 == 1 {
		r.groups = head >> 1
		return nil
	}
	size := (r.width + 7) / 8
	if size > len(r.src) {
		return corruptf("a run of %d codes is truncated", head>>1)
	}
	value := uint64(0)
	for k, b := range r.src[:size] {
		value |= uint64(b) << (8 * k)
	}
	if value>>r.width != 0 {
		return corruptf("a code needs more than %d bits", r.width)
	}
	r.repeats, r.value = head>>1, T(value)
	r.src = r.src[size:]
	return nil
}

// unpack decodes whole groups into dst, and returns the number of their values. If dst has no room for a group, or
// the last group is incomplete, it decodes this group into r.group.
func (r *runs[T]) unpack(dst []T) (int, error) {
	stored := len(dst) + len(r.group) // values of no bits take no bytes
	if r.width > 0 {
		stored = len(r.src) * 8 / r.width
	}
	groups := int(min(r.groups, uint64(min(len(dst), stored)/8)))
	n := groups * 8
	switch {
	case stored == 0:
		return 0, corruptf("%d packed groups of codes are truncated", r.groups)
	case groups > 0:
		unpack(dst[:n], r.src, r.width)
	default:
		groups = 1
		r.from, r.to = 0, min(stored, len(r.group))
		unpack(r.group[:r.to], r.src, r.width)
	}
	r.groups -= uint64(groups)
	r.src = r.src[min(groups*r.width, len(r.src)):]
	return n, nil
}

// runStep is the number of codes that decodeShortRuns writes at a time.
const runStep = 32

// decodeShortRuns decodes the first runs, as long as they are valid, have a header of one byte, and end well before dst
// and src do. It returns the numbers of their codes and bytes. Rows that belong together give runs of a dozen codes. A
// loop of that length would end with a mispredicted branch, so more is written, and overwritten by the next run.
func decodeShortRuns(dst []uint32, src []byte, width int) (n, read int) {
	valueBytes := (width + 7) / 8
	mask := uint32(uint64(1)<<(8*valueBytes) - 1)
	for width <= 32 && read+5 <= len(src) && src[read] >= 2 && src[read] < 0x80 {
		count, body := int(src[read]>>1), src[read+1:]
		if src[read]&1 == 1 {
			written := (8*count + runStep - 1) &^ (runStep - 1)
			if n+written >= len(dst) || written/8*width > len(body) {
				break
			}
			if done := unpackFirst(dst[n:n+written], body, width); done < 8*count {
				unpack(dst[n+done:n+8*count], body[done/8*width:], width)
			}
			n, read = n+8*count, read+1+count*width
			continue
		}
		value := uint64(binary.LittleEndian.Uint32(body) & mask)
		if n+2*runStep > len(dst) || value>>(width&63) != 0 {
			break
		}
		pair := value | value<<32
		four := kernel.Wide{First: pair, Second: pair}
		for i := n; i < n+count; i += runStep {
			to := (*[runStep / 4]kernel.Wide)(unsafe.Pointer(&dst[i]))
			to[0], to[1] = four, four
			to[2], to[3] = four, four
			to[4], to[5] = four, four
			to[6], to[7] = four, four
		}
		n, read = n+count, read+1+valueBytes
	}
	return n, read
}
