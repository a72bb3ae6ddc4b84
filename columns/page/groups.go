package page

import "unsafe"

// A group of eight packed codes has as many bytes as a code has bits. The loops of this file take the array of these
// bytes as a type, so the compiler makes one loop for each width, in which all shifts are constants. A switch selects
// it, because a table of functions would move the callers' buffers to the heap.

// packCodes packs the whole groups of codes of a usual width, and returns the number of their codes. It overwrites up
// to packedSlack bytes after them.
func packCodes(dst []byte, codes []uint32, width int) int {
	switch width {
	case 1:
		return packGroups[[1]byte](dst, codes)
	case 2:
		return packGroups[[2]byte](dst, codes)
	case 3:
		return packGroups[[3]byte](dst, codes)
	case 4:
		return packGroups[[4]byte](dst, codes)
	case 5:
		return packGroups[[5]byte](dst, codes)
	case 6:
		return packGroups[[6]byte](dst, codes)
	case 7:
		return packGroups[[7]byte](dst, codes)
	case 8:
		return packGroups[[8]byte](dst, codes)
	case 9:
		return packGroups[[9]byte](dst, codes)
	case 10:
		return packGroups[[10]byte](dst, codes)
	case 11:
		return packGroups[[11]byte](dst, codes)
	case 12:
		return packGroups[[12]byte](dst, codes)
	case 13:
		return packGroups[[13]byte](dst, codes)
	case 14:
		return packGroups[[14]byte](dst, codes)
	case 15:
		return packGroups[[15]byte](dst, codes)
	case 16:
		return packGroups[[16]byte](dst, codes)
	}
	return 0
}

func packGroups[Group any](dst []byte, codes []uint32) int {
	var group Group
	width, n := unsafe.Sizeof(group), len(codes)&^7
	to := unsafe.Pointer(&dst[:n/8*int(width)+packedSlack][0])
	for i := 0; i < n; i += 8 {
		c := (*[8]uint32)(unsafe.Pointer(&codes[i]))
		low := uint64(c[0]|c[1]<<width) | uint64(c[2]|c[3]<<width)<<(2*width)
		high := uint64(c[4]|c[5]<<width) | uint64(c[6]|c[7]<<width)<<(2*width)
		words := (*[2]uint64)(to)
		words[0] = low | high<<(4*width)
		if width > 8 {
			words[1] = high >> (64 - 4*width)
		}
		to = unsafe.Add(to, width)
	}
	return n
}

// unpackCodes unpacks whole groups of a usual width, as long as four bytes of src follow them. It returns the number of
// their codes.
func unpackCodes(dst []uint32, src []byte, width int) int {
	switch width {
	case 1:
		return unpackGroups[[1]byte](dst, src)
	case 2:
		return unpackGroups[[2]byte](dst, src)
	case 3:
		return unpackGroups[[3]byte](dst, src)
	case 4:
		return unpackGroups[[4]byte](dst, src)
	case 5:
		return unpackGroups[[5]byte](dst, src)
	case 6:
		return unpackGroups[[6]byte](dst, src)
	case 7:
		return unpackGroups[[7]byte](dst, src)
	case 8:
		return unpackGroups[[8]byte](dst, src)
	case 9:
		return unpackGroups[[9]byte](dst, src)
	case 10:
		return unpackGroups[[10]byte](dst, src)
	case 11:
		return unpackGroups[[11]byte](dst, src)
	case 12:
		return unpackGroups[[12]byte](dst, src)
	case 13:
		return unpackGroups[[13]byte](dst, src)
	case 14:
		return unpackGroups[[14]byte](dst, src)
	case 15:
		return unpackGroups[[15]byte](dst, src)
	case 16:
		return unpackGroups[[16]byte](dst, src)
	case 17:
		return unpackGroups[[17]byte](dst, src)
	case 18:
		return unpackGroups[[18]byte](dst, src)
	case 19:
		return unpackGroups[[19]byte](dst, src)
	case 20:
		return unpackGroups[[20]byte](dst, src)
	}
	return 0
}

func unpackGroups[Group any](dst []uint32, src []byte) int {
	var group Group
	width := unsafe.Sizeof(group)
	n := min(len(dst)/8, max(len(src)-4, 0)/int(width)) * 8
	from := unsafe.Pointer(unsafe.SliceData(src))
	for i := 0; i < n; i += 8 {
		c := (*[8]uint32)(unsafe.Pointer(&dst[i]))
		c[0], c[1] = codeAt(from, 0, width), codeAt(from, 1, width)
		c[2], c[3] = codeAt(from, 2, width), codeAt(from, 3, width)
		c[4], c[5] = codeAt(from, 4, width), codeAt(from, 5, width)
		c[6], c[7] = codeAt(from, 6, width), codeAt(from, 7, width)
		from = unsafe.Add(from, width)
	}
	return n
}

// codeAt returns a code of a group. It reads four bytes.
func codeAt(group unsafe.Pointer, i, width uintptr) uint32 {
	return *(*uint32)(unsafe.Add(group, i*width/8)) >> (i * width % 8) & (1<<width - 1)
}
