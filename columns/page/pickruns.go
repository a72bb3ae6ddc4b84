package page

import "encoding/binary"

// skipEqual passes over the next n values if one run shows that they all equal a value, and reports whether it did.
func (r *runs[T]) skipEqual(value T, n int) bool {
	next := *r
	if r.from < r.to || r.groups > 0 || (r.repeats == 0 && next.nextRun() != nil) {
		return false
	}
	if next.repeats < uint64(n) || next.value != value {
		return false
	}
	next.repeats -= uint64(n)
	*r = next
	return true
}

// pick passes over the next n values, and fills dst with those at some ascending indices among them.
func (r *runs[T]) pick(dst []T, indices []uint32, n int) (err error) {
	dst = dst[:len(indices)]
	for at, i := 0, 0; at < n && err == nil; {
		end := at
		switch {
		case r.from < r.to:
			end += min(r.to-r.from, n-at)
			for ; i < len(indices) && int(indices[i]) < end; i++ {
				dst[i] = r.group[r.from+int(indices[i])-at]
			}
			r.from += end - at
		case r.repeats > 0:
			end += int(min(r.repeats, uint64(n-at)))
			for ; i < len(indices) && int(indices[i]) < end; i++ {
				dst[i] = r.value
			}
			r.repeats -= uint64(end - at)
		case r.groups > 0:
			groups := r.loadableGroups(n - at)
			if groups == 0 {
				_, err = r.unpack(nil)
				break
			}
			end += 8 * groups
			src, width := r.src, r.width
			for mask := uint64(1)<<width - 1; i < len(indices) && int(indices[i]) < end; i++ {
				bit := (int(indices[i]) - at) * width
				dst[i] = T(binary.LittleEndian.Uint64(src[bit>>3:]) >> (bit & 7) & mask)
			}
			r.groups -= uint64(groups)
			r.src = src[groups*width:]
		default:
			var picked int
			picked, end = r.pickInShortRuns(dst[i:], indices[i:], at, n)
			i += picked
			if end < n {
				err = r.nextRun()
			}
		}
		at = end
	}
	return err
}

// loadableGroups returns how many packed groups lie within the next n values, and so far from the end that a word can
// be loaded at each value.
func (r *runs[T]) loadableGroups(n int) int {
	groups := int(min(r.groups, uint64(n/8)))
	if room := len(r.src) - 8; groups*r.width > room {
		return max(room, 0) / max(r.width, 1)
	}
	return groups
}

// pickInShortRuns is pick for the next runs, which begin at the index first, as long as they have a header of one byte
// and end within n values. It returns how many values it has picked, and the index after these runs. The two kinds of
// runs alternate unpredictably, so no branch depends on the kind: a repeated value is read like packed ones that are
// zero bits apart.
func (r *runs[T]) pickInShortRuns(dst []T, indices []uint32, first, n int) (picked, end int) {
	src, width := r.src, r.width
	if width > 32 {
		return 0, first
	}
	at, valueBytes := 0, (width+7)/8
	for mask := uint64(1)<<width - 1; at < len(src); {
		head := int(src[at])
		count, packed := head>>1, -(head & 1)
		next := at + 1 + (count*width)&packed + valueBytes&^packed
		end = first + count + (7*count)&packed
		if head < 2 || head >= 0x80 || next+8 > len(src) || end > n {
			break
		}
		for ; picked < len(indices) && int(indices[picked]) < end; picked++ {
			bit := (int(indices[picked]) - first) * (width & packed)
			dst[picked] = T(binary.LittleEndian.Uint64(src[at+1+bit>>3:]) >> (bit & 7) & mask)
		}
		at, first = next, end
	}
	r.src = src[at:]
	return picked, first
}
