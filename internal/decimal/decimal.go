// Package decimal converts the unscaled number of a decimal to bytes and to text. The bytes are two's complement, the
// highest first, as in Parquet, Avro, Iceberg and Java's BigInteger. No bytes are the number 0.
package decimal

import (
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"
	"slices"
)

// Bytes returns a number in the fewest bytes, at least one.
func Bytes(n *big.Int) []byte {
	if n.Sign() >= 0 {
		return n.FillBytes(make([]byte, n.BitLen()/8+1))
	}
	inverted := Bytes(new(big.Int).Not(n))
	for i := range inverted {
		inverted[i] = ^inverted[i]
	}
	return inverted
}

// FromBytes is the inverse of Bytes. It also accepts bytes that only repeat the sign.
func FromBytes(b []byte) *big.Int {
	n := new(big.Int).SetBytes(b)
	if Sign(b) != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n
}

// Int64 is FromBytes for a number that an int64 can store. Of a larger one it returns the low 64 bits.
func Int64(b []byte) int64 {
	n := int64(int8(Sign(b)))
	for _, c := range b {
		n = n<<8 | int64(c)
	}
	return n
}

// Sign returns the byte that can precede a number without changing it.
func Sign(b []byte) byte {
	if len(b) == 0 {
		return 0
	}
	return byte(int8(b[0]) >> 7)
}

// Shortest removes the bytes that only repeat the sign. The result is a part of b.
func Shortest(b []byte) []byte {
	for len(b) >= 8 { // most numbers are far below the limit of their type
		word := int64(binary.BigEndian.Uint64(b))
		signBits := bits.LeadingZeros64(uint64(word ^ word>>63))
		if signBits < 64 || len(b) == 8 || b[8]>>7 != b[0]>>7 {
			return b[(signBits-1)/8:]
		}
		b = b[8:]
	}
	for len(b) > 1 && int8(b[0]) == int8(b[1])>>7 {
		b = b[1:]
	}
	return b
}

// AppendFixed appends a number with exactly width bytes. Of a number that needs more it appends the low bytes.
func AppendFixed(dst, b []byte, width int) []byte {
	if len(b) > width {
		return append(dst, b[len(b)-width:]...)
	}
	dst = slices.Grow(dst, width)
	fill := Sign(b)
	for range width - len(b) {
		dst = append(dst, fill)
	}
	return append(dst, b...)
}

// Width returns the fewest bytes that store every number of a precision.
func Width(precision int) int {
	// The inner conversion prevents a fused multiplication and addition, which only some processors have.
	return int(math.Ceil((float64(float64(precision)*math.Log2(10)) + 1) / 8))
}

// PowerOfTen returns a new number, which the caller may change. It is 1 for a negative exponent.
func PowerOfTen(exponent int) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(exponent)), nil)
}

// Text returns a decimal without an exponent, and with all digits of its scale.
func Text(n *big.Int, scale int) string { return string(AppendText(nil, n.Append(nil, 10), scale)) }

// AppendText is Text for a number in base 10, as strconv.AppendInt writes it.
func AppendText(dst, digits []byte, scale int) []byte {
	if digits[0] == '-' {
		dst, digits = append(dst, '-'), digits[1:]
	}
	whole := len(digits) - scale
	switch {
	case scale <= 0 && digits[0] == '0':
		return append(dst, digits...)
	case scale <= 0:
		return appendZeros(append(dst, digits...), -scale)
	case whole <= 0:
		return append(appendZeros(append(dst, '0', '.'), -whole), digits...)
	}
	dst = append(dst, digits[:whole]...)
	dst = append(dst, '.')
	return append(dst, digits[whole:]...)
}

func appendZeros(dst []byte, n int) []byte {
	for range n {
		dst = append(dst, '0')
	}
	return dst
}
