//go:build !sluice_noasm

#include "textflag.h"

// BEGIN clears V30, and sets byte i of V31 to bit i%8.
#define BEGIN \
	MOVD  $0x8040201008040201, R5 \
	VDUP  R5, V31.D2              \
	VMOVI $0, V30.B16

// LOAD loads the 64 bytes at R1 into V0 to V3, and adds their bits to V30.
#define LOAD \
	VLD1.P 64(R1), [V0.B16, V1.B16, V2.B16, V3.B16] \
	VORR   V0.B16, V1.B16, V4.B16                   \
	VORR   V2.B16, V3.B16, V5.B16                   \
	VORR   V4.B16, V5.B16, V4.B16                   \
	VORR   V4.B16, V30.B16, V30.B16

// HIGH tests whether a byte of V30 is not ASCII.
#define HIGH \
	VMOV V30.D[0], R5 \
	VMOV V30.D[1], R6 \
	ORR  R6, R5       \
	TST  $0x8080808080808080, R5

// NEON has no instruction that takes a bit from each byte. FOLD keeps another bit of each byte in four masks, and adds
// neighbours twice. One more addition of neighbours in A gives the 64 marks.
#define FOLD(A, B, C, D) \
	VAND  V31.B16, A.B16, A.B16 \
	VAND  V31.B16, B.B16, B.B16 \
	VAND  V31.B16, C.B16, C.B16 \
	VAND  V31.B16, D.B16, D.B16 \
	VADDP B.B16, A.B16, A.B16   \
	VADDP D.B16, C.B16, C.B16   \
	VADDP C.B16, A.B16, A.B16

// FIND replaces DATA by the mask of its bytes that are one of the characters in V16 to V19, or at most that in V20.
#define FIND(DATA) \
	VCMEQ V16.B16, DATA.B16, V4.B16 \
	VCMEQ V17.B16, DATA.B16, V5.B16 \
	VCMEQ V18.B16, DATA.B16, V6.B16 \
	VCMEQ V19.B16, DATA.B16, V7.B16 \
	VUMIN V20.B16, DATA.B16, V8.B16 \
	VCMEQ V8.B16, DATA.B16, V8.B16  \
	VORR  V5.B16, V4.B16, V4.B16    \
	VORR  V7.B16, V6.B16, V6.B16    \
	VORR  V8.B16, V4.B16, V4.B16    \
	VORR  V6.B16, V4.B16, DATA.B16

// func markVectors(m *uint64, b *byte, n int, chars *[4]byte, low byte) (high byte)
TEXT ·markVectors(SB), NOSPLIT, $0-41
	MOVD  m+0(FP), R0
	MOVD  b+8(FP), R1
	MOVD  n+16(FP), R2
	MOVD  chars+24(FP), R3
	MOVBU low+32(FP), R4
	VLD4R (R3), [V16.B16, V17.B16, V18.B16, V19.B16]
	VDUP  R4, V20.B16
	BEGIN

next:
	LOAD
	FIND(V0)
	FIND(V1)
	FIND(V2)
	FIND(V3)
	FOLD(V0, V1, V2, V3)
	VADDP  V0.B16, V0.B16, V0.B16
	VST1.P [V0.B8], 8(R0)
	SUBS   $1, R2
	BNE    next

	HIGH
	CSET NE, R5
	LSL  $7, R5
	MOVB R5, high+40(FP)
	RET

// SEPARATE sets the mask ENDS, replaces DATA by the mask of its quotes, and counts its line ends in the bytes of V9.
#define SEPARATE(DATA, ENDS) \
	VCMEQ V16.B16, DATA.B16, ENDS.B16 \
	VCMEQ V17.B16, DATA.B16, V8.B16   \
	VCMEQ V18.B16, DATA.B16, DATA.B16 \
	VORR  V8.B16, ENDS.B16, ENDS.B16  \
	VSUB  V8.B16, V9.B16, V9.B16

// func separateVectors(ends, quotes Marks, b []byte, chars *[3]byte) (lines int, ascii bool)
TEXT ·separateVectors(SB), NOSPLIT, $0-89
	MOVD  ends_base+0(FP), R0
	MOVD  ends_len+8(FP), R2
	MOVD  quotes_base+24(FP), R4
	MOVD  b_base+48(FP), R1
	MOVD  chars+72(FP), R3
	VLD3R (R3), [V16.B16, V17.B16, V18.B16]
	VMOVI $0, V29.B16
	BEGIN

next:
	LOAD
	VMOVI   $0, V9.B16
	SEPARATE(V0, V4)
	SEPARATE(V1, V5)
	SEPARATE(V2, V6)
	SEPARATE(V3, V7)
	FOLD(V0, V1, V2, V3)
	FOLD(V4, V5, V6, V7)
	VADDP   V0.B16, V4.B16, V0.B16
	VST1.P  V0.D[0], 8(R0)
	VST1.P  V0.D[1], 8(R4)
	VUADDLV V9.B16, V9
	VADD    V9.D2, V29.D2, V29.D2
	SUBS    $1, R2
	BNE     next

	VMOV V29.D[0], R5
	MOVD R5, lines+80(FP)
	HIGH
	CSET EQ, R5
	MOVB R5, ascii+88(FP)
	RET
