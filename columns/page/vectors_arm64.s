//go:build !sluice_noasm

#include "textflag.h"

// Go's assembler lacks these instructions. Their arguments are the numbers of vector registers. USHL shifts each lane to
// the left, or to the right if BY is negative. MLA adds a product.
#define USHL32(BY, FROM, TO) WORD $(0x6ea04400 | BY<<16 | FROM<<5 | TO)
#define USHL64(BY, FROM, TO) WORD $(0x6ee04400 | BY<<16 | FROM<<5 | TO)
#define MLA32(BY, FROM, TO)  WORD $(0x4ea09400 | BY<<16 | FROM<<5 | TO)

// func unpack8(dst *uint32, src *byte, n, width int, layout *unpacking)
TEXT ·unpack8(SB), NOSPLIT, $0-40
	MOVD  dst+0(FP), R0
	MOVD  src+8(FP), R1
	MOVD  n+16(FP), R2
	MOVD  width+24(FP), R3
	MOVD  layout+32(FP), R4
	VLD1  (R4), [V4.B16, V5.B16, V6.B16, V7.B16]
	VMOVI $0, V0.B16
	VSUB  V6.S4, V0.S4, V6.S4
	VSUB  V7.S4, V0.S4, V7.S4
	MOVD  $1, R4
	LSL   R3, R4
	SUB   $1, R4
	VDUP  R4, V16.S4
	ADD   R3>>1, R1, R4 // the byte of the fifth value

next:
	VLD1.P (R1)(R3), [V0.B16]
	VLD1.P (R4)(R3), [V1.B16]
	VTBL   V4.B16, [V0.B16], V0.B16
	VTBL   V5.B16, [V1.B16], V1.B16
	USHL32(6, 0, 0)
	USHL32(7, 1, 1)
	VAND   V16.B16, V0.B16, V0.B16
	VAND   V16.B16, V1.B16, V1.B16
	VST1.P [V0.S4, V1.S4], 32(R0)
	SUBS   $8, R2
	BNE    next
	RET

// func pack16(dst *byte, src *uint32, n, width int)
//
// Neighbours are joined to pairs. Every other pair moves to the top of its 32 bits, where it touches the next one. That
// gives the two halves of each group, both with a gap of 32-2*width bits below them.
TEXT ·pack16(SB), NOSPLIT, $0-32
	MOVD dst+0(FP), R0
	MOVD src+8(FP), R1
	MOVD n+16(FP), R2
	MOVD width+24(FP), R3
	MOVD $1, R4
	LSL  R3, R4
	VDUP R4, V16.S4
	MOVD $32, R4
	SUB  R3<<1, R4, R4
	VDUP R4, V17.S4    // the gap
	NEG  R4, R4
	VDUP R4, V18.D2    // moves the first half into the first word
	ADD  R3<<2, R4, R4
	VDUP R4, V19.D2    // the second half into the first word
	SUB  $64, R4
	VDUP R4, V20.D2    // and into the second word

next:
	VLD4.P 64(R1), [V0.S4, V1.S4, V2.S4, V3.S4]
	MLA32(16, 1, 0)
	MLA32(16, 3, 2)
	USHL32(17, 0, 0)
	VTRN1  V2.S4, V0.S4, V4.S4
	VTRN2  V2.S4, V0.S4, V5.S4
	USHL64(18, 4, 4)
	USHL64(19, 5, 6)
	USHL64(20, 5, 5)
	VORR   V6.B16, V4.B16, V4.B16
	VZIP1  V5.D2, V4.D2, V0.D2
	VZIP2  V5.D2, V4.D2, V1.D2
	VST1.P [V0.B16], (R0)(R3)
	VST1.P [V1.B16], (R0)(R3)
	SUBS   $16, R2
	BNE    next
	RET
