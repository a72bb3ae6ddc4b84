//go:build !sluice_noasm

#include "textflag.h"

// func max32(codes *uint32, n int) uint32
TEXT ·max32(SB), NOSPLIT, $0-20
	MOVD  codes+0(FP), R0
	MOVD  n+8(FP), R2
	VMOVI $0, V4.B16

next:
	VLD1.P 64(R0), [V0.S4, V1.S4, V2.S4, V3.S4]
	VUMAX  V1.S4, V0.S4, V0.S4
	VUMAX  V3.S4, V2.S4, V2.S4
	VUMAX  V2.S4, V0.S4, V0.S4
	VUMAX  V0.S4, V4.S4, V4.S4
	SUBS   $16, R2
	BNE    next

	VEXT   $8, V4.B16, V4.B16, V0.B16
	VUMAX  V0.S4, V4.S4, V4.S4
	VREV64 V4.S4, V0.S4
	VUMAX  V0.S4, V4.S4, V4.S4
	VMOV   V4.S[0], R0
	MOVW   R0, ret+16(FP)
	RET

// WIDEN stores the 16 codes of V4 and V5 at R0.
#define WIDEN \
	VUXTL  V4.H4, V0.S4 \
	VUXTL2 V4.H8, V1.S4 \
	VUXTL  V5.H4, V2.S4 \
	VUXTL2 V5.H8, V3.S4 \
	VST1.P [V0.S4, V1.S4, V2.S4, V3.S4], 64(R0)

// func widen8(dst *uint32, src *byte, n int)
TEXT ·widen8(SB), NOSPLIT, $0-24
	MOVD dst+0(FP), R0
	MOVD src+8(FP), R1
	MOVD n+16(FP), R2

next:
	VLD1.P 16(R1), [V5.B16]
	VUXTL  V5.B8, V4.H8
	VUXTL2 V5.B16, V5.H8
	WIDEN
	SUBS   $16, R2
	BNE    next
	RET

// func widen16(dst *uint32, src *byte, n int)
TEXT ·widen16(SB), NOSPLIT, $0-24
	MOVD dst+0(FP), R0
	MOVD src+8(FP), R1
	MOVD n+16(FP), R2

next:
	VLD1.P 32(R1), [V4.H8, V5.H8]
	WIDEN
	SUBS   $16, R2
	BNE    next
	RET

// DOUBLE repeats each byte of FROM, which makes masks twice as wide.
#define DOUBLE(FROM, LOW, HIGH) \
	VZIP1 FROM.B16, FROM.B16, LOW.B16 \
	VZIP2 FROM.B16, FROM.B16, HIGH.B16

// PRESENT sets V4 to V7 to masks of 32 bits for those of the 16 levels at R1 that equal V16.
#define PRESENT \
	VLD1.P 16(R1), [V7.B16]        \
	VCMEQ  V16.B16, V7.B16, V7.B16 \
	DOUBLE(V7, V5, V7)             \
	DOUBLE(V5, V4, V5)             \
	DOUBLE(V7, V6, V7)

// func clearAbsent32(codes *uint32, def *uint8, n int, maxDef uint8)
TEXT ·clearAbsent32(SB), NOSPLIT, $0-25
	MOVD  codes+0(FP), R0
	MOVD  def+8(FP), R1
	MOVD  n+16(FP), R2
	MOVBU maxDef+24(FP), R3
	VDUP  R3, V16.B16

next:
	PRESENT
	VLD1   (R0), [V0.S4, V1.S4, V2.S4, V3.S4]
	VAND   V4.B16, V0.B16, V0.B16
	VAND   V5.B16, V1.B16, V1.B16
	VAND   V6.B16, V2.B16, V2.B16
	VAND   V7.B16, V3.B16, V3.B16
	VST1.P [V0.S4, V1.S4, V2.S4, V3.S4], 64(R0)
	SUBS   $16, R2
	BNE    next
	RET

// func equalVectors(b []byte, word uint64) int
TEXT ·equalVectors(SB), NOSPLIT, $0-40
	MOVD b_base+0(FP), R0
	MOVD b_len+8(FP), R1
	MOVD word+24(FP), R3
	VDUP R3, V4.D2
	ANDS $~31, R1
	MOVD R1, R2
	BEQ  done

next:
	VLD1.P 32(R0), [V0.D2, V1.D2]
	VCMEQ  V4.D2, V0.D2, V0.D2
	VCMEQ  V4.D2, V1.D2, V1.D2
	VAND   V1.B16, V0.B16, V0.B16
	VUZP1  V0.S4, V0.S4, V0.S4
	VMOV   V0.D[0], R3
	CMN    $1, R3
	BNE    done
	SUBS   $32, R2
	BNE    next

done:
	SUB  R2, R1
	MOVD R1, ret+32(FP)
	RET
