package table

import "math/big"

// DecimalValue returns the Value of a decimal from its unscaled number: two's complement in the fewest bytes, the
// highest first.
func DecimalValue(unscaled *big.Int) Value {
	if unscaled.Sign() >= 0 {
		return unscaled.FillBytes(make([]byte, unscaled.BitLen()/8+1))
	}
	inverted := DecimalValue(new(big.Int).Not(unscaled))
	for i := range inverted {
		inverted[i] = ^inverted[i]
	}
	return inverted
}

// Unscaled is the inverse of DecimalValue. It also accepts bytes that only repeat the sign.
func Unscaled(v Value) *big.Int {
	n := new(big.Int).SetBytes(v)
	if len(v) > 0 && v[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(v))))
	}
	return n
}
