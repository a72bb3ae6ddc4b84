package ndjson

import (
	"encoding/binary"
	"math/bits"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

const hexDigits = "0123456789abcdef"

// AppendString writes a text as a JSON string. It escapes only the characters that JSON requires.
func AppendString(dst []byte, s string) ([]byte, error) {
	if out, ok := appendString(dst, []byte(s)); ok {
		return out, nil
	}
	return dst, model.Errorf("%q is not UTF-8", model.Value(record.Shorten([]byte(s))))
}

// appendString is AppendString. It returns false if the text is not UTF-8.
func appendString(dst, text []byte) ([]byte, bool) {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	dst = append(dst, '"')
	seen := uint64(0) // the bits of all bytes
	for rest := text; len(rest) > 0; rest = rest[1:] {
		// Eight bytes are copied at a time, and then the copy is cut at the first one that needs an escape. A subtraction
		// sets the high bit of that byte; its borrow can only affect later ones.
		for len(rest) >= 8 {
			w := binary.LittleEndian.Uint64(rest)
			seen |= w
			dst = binary.LittleEndian.AppendUint64(dst, w)
			if found := ((w - ' '*ones) | ((w ^ '"'*ones) - ones) | ((w ^ '\\'*ones) - ones)) &^ w & highBits; found != 0 {
				n := bits.TrailingZeros64(found) / 8
				dst, rest = dst[:len(dst)-8+n], rest[n:]
				break
			}
			rest = rest[8:]
		}
		if len(rest) == 0 {
			break
		}
		c := rest[0]
		seen |= uint64(c)
		switch {
		case c == '"' || c == '\\':
			dst = append(dst, '\\', c)
		case c >= ' ':
			dst = append(dst, c)
		case c == '\n':
			dst = append(dst, '\\', 'n')
		case c == '\r':
			dst = append(dst, '\\', 'r')
		case c == '\t':
			dst = append(dst, '\\', 't')
		default:
			dst = append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
		}
	}
	return append(dst, '"'), seen&highBits == 0 || utf8.Valid(text)
}
