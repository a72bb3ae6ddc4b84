package textrows

import (
	"encoding/binary"
	"math/bits"
	"strconv"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/internal/decimal"
)

var le = binary.LittleEndian

// number prints the values of a fixed width that most tables consist of, with the same texts as package textvalue.
type number struct {
	// print appends the text of a value in PLAIN form. It returns nil for a value that it leaves to package textvalue.
	appendTo      func(dst, value []byte) []byte
	before, after affix // with the quotes
	signed        bool  // the values are signed integers of their full width
}

// numberOf returns the zero value for a leaf that has no such printer.
func numberOf(p *arrowlane.Part, s *Style) number {
	if !s.Plain {
		return number{}
	}
	n := number{before: newAffix(s.Before + s.Quote), after: newAffix(s.Quote + s.After)}
	switch t := p.Field.Type.(type) {
	case *arrow.Decimal128Type:
		n.appendTo = decimalPrinter(p.Column.PhysicalType(), p.Column.TypeLength(), int(t.Scale))
	case *arrow.Date32Type:
		if s.Formats.Date == nil {
			n.appendTo = printDate
		}
	case *arrow.TimestampType:
		if s.Formats.Timestamp == nil {
			n.appendTo = timestampPrinter(p.Column.PhysicalType(), t)
		}
	default:
		n.appendTo = printers[t.ID()]
		n.signed = t.ID() == arrow.INT32 || t.ID() == arrow.INT64
	}
	return n
}

var printers = map[arrow.Type]func(dst, v []byte) []byte{
	arrow.BOOL:    func(dst, v []byte) []byte { return strconv.AppendBool(dst, v[0] != 0) },
	arrow.INT8:    func(dst, v []byte) []byte { return appendInt(dst, int64(int8(v[0]))) },
	arrow.INT16:   func(dst, v []byte) []byte { return appendInt(dst, int64(int16(le.Uint16(v)))) },
	arrow.INT32:   func(dst, v []byte) []byte { return appendInt(dst, int64(int32(le.Uint32(v)))) },
	arrow.INT64:   func(dst, v []byte) []byte { return appendInt(dst, int64(le.Uint64(v))) },
	arrow.UINT8:   func(dst, v []byte) []byte { return appendUint(dst, uint64(v[0])) },
	arrow.UINT16:  func(dst, v []byte) []byte { return appendUint(dst, uint64(le.Uint16(v))) },
	arrow.UINT32:  func(dst, v []byte) []byte { return appendUint(dst, uint64(le.Uint32(v))) },
	arrow.UINT64:  func(dst, v []byte) []byte { return appendUint(dst, le.Uint64(v)) },
	arrow.FLOAT64: printDouble,
	arrow.FLOAT32: printFloat,
}

// zeros converts the result of eightDigits to characters.
const zeros = 0x3030303030303030

// eightDigits returns the digits of a number below 10^8, one in each byte, the first in the lowest. It divides all
// parts of the word at once: by 10,000, then by 100, then by 10, the last two by multiplying and shifting.
func eightDigits(v uint64) uint64 {
	v = v/1e4 | v%1e4<<32
	high := v * 5243 >> 19 & 0x0000007f0000007f
	v = high | (v-100*high)<<16
	high = v * 103 >> 10 & 0x000f000f000f000f
	return high | (v-10*high)<<8
}

// appendFirst appends the first n bytes of a word.
func appendFirst(dst []byte, word uint64, n int) []byte {
	return le.AppendUint64(dst, word)[:len(dst)+n]
}

func appendUint(dst []byte, v uint64) []byte {
	if v >= 1e8 {
		return le.AppendUint64(appendUint(dst, v/1e8), eightDigits(v%1e8)|zeros)
	}
	digits := eightDigits(v)
	skipped := bits.TrailingZeros64(digits|1<<56) &^ 7 // the last digit stays
	return appendFirst(dst, (digits|zeros)>>skipped, 8-skipped/8)
}

func appendInt(dst []byte, v int64) []byte {
	sign := v >> 63 // without a branch, which would be mispredicted in a column with both signs
	return appendUint(append(dst, '-')[:len(dst)-int(sign)], uint64((v^sign)-sign))
}

// appendSmall appends the cells of the first signed integers of data, as long as they have at most eight digits and
// text has room. It sets their spans, and returns their number. The loop calls nothing, so its variables stay in
// registers.
func (n *number) appendSmall(text []byte, spans []span, data []byte, width int) (_ []byte, count int) {
	to, at := address(text), len(text)
	last := cap(text) - len(n.before) - len("-12345678") - len(n.after) - shortBytes
	for ; count < len(spans) && at <= last; count++ {
		var v int64
		if width == 4 {
			v = int64(int32(le.Uint32(data[4*count : 4*count+4])))
		} else {
			v = int64(le.Uint64(data[8*count : 8*count+8]))
		}
		sign := v >> 63
		size := uint64((v ^ sign) - sign)
		if size >= 1e8 {
			break
		}
		start := at
		moveAll(unsafe.Add(to, at), address(n.before), len(n.before))
		at += len(n.before)
		*(*byte)(unsafe.Add(to, at)) = '-'
		at -= int(sign)
		digits := eightDigits(size)
		skipped := uint(bits.TrailingZeros64(digits|1<<56)) & 56
		le.PutUint64((*[8]byte)(unsafe.Add(to, at))[:], (digits|zeros)>>skipped)
		at += 8 - int(skipped/8)
		if len(n.after) > 0 {
			moveAll(unsafe.Add(to, at), address(n.after), len(n.after))
			at += len(n.after)
		}
		spans[count] = spanOf(start, at)
	}
	return text[:at], count
}

// appendFraction appends a point and the eight digits of a fraction, without the zeros after the first digit.
func appendFraction(dst []byte, v uint64) []byte {
	digits := eightDigits(v)
	return appendFirst(append(dst, '.'), digits|zeros, 8-bits.LeadingZeros64(digits|1)/8)
}

// decimalPrinter returns nil for decimals in byte arrays of varying length, or of more than 16 bytes.
func decimalPrinter(physical parquet.Type, length, scale int) func(dst, v []byte) []byte {
	switch {
	case physical == parquet.Types.Int32:
		return func(dst, v []byte) []byte { return appendDecimal(dst, int64(int32(le.Uint32(v))), scale) }
	case physical == parquet.Types.Int64:
		return func(dst, v []byte) []byte { return appendDecimal(dst, int64(le.Uint64(v)), scale) }
	case physical != parquet.Types.FixedLenByteArray || length < 1 || length > 16:
		return nil
	}
	return func(dst, v []byte) []byte {
		high := uint64(int64(int8(v[0])) >> 7)
		low := high
		if len(v) == 16 {
			high, low = binary.BigEndian.Uint64(v), binary.BigEndian.Uint64(v[8:])
		} else {
			for _, b := range v {
				high, low = high<<8|low>>56, low<<8|uint64(b)
			}
		}
		if int64(high) == int64(low)>>63 {
			return appendDecimal(dst, int64(low), scale)
		}
		return appendWideDecimal(dst, high, low, scale)
	}
}

var powersOfTen = [...]uint64{1, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8}

func appendDecimal(dst []byte, v int64, scale int) []byte {
	if scale < 1 || scale > 8 {
		var buf [32]byte
		return decimal.AppendText(dst, appendInt(buf[:0], v), scale)
	}
	sign := v >> 63
	size := uint64((v ^ sign) - sign)
	dst = appendUint(append(dst, '-')[:len(dst)-int(sign)], size/powersOfTen[scale])
	return appendFirst(append(dst, '.'), eightDigits(size%powersOfTen[scale]*powersOfTen[8-scale])|zeros, scale)
}

// appendWideDecimal appends a decimal of 128 bits that does not fit into 64.
func appendWideDecimal(dst []byte, high, low uint64, scale int) []byte {
	var buf [56]byte
	digits := buf[:0]
	if int64(high) < 0 {
		var borrow uint64
		low, borrow = bits.Sub64(0, low, 0)
		high = -high - borrow
		digits = append(digits, '-')
	}
	// The number is at most 2^127, so its quotient by 10^19 fits into 64 bits.
	first, rest := bits.Div64(high, low, 1e19)
	if first == 0 {
		return decimal.AppendText(dst, appendUint(digits, rest), scale)
	}
	digits = appendFirst(appendUint(digits, first), (eightDigits(rest/1e16)|zeros)>>40, 3)
	digits = le.AppendUint64(digits, eightDigits(rest/1e8%1e8)|zeros)
	return decimal.AppendText(dst, le.AppendUint64(digits, eightDigits(rest%1e8)|zeros), scale)
}
