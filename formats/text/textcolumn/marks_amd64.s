//go:build !sluice_noasm

#include "textflag.h"

// FIND sets the mask of the bytes of DATA that are one of the characters in Y0 to Y3, or at most the byte in Y4. It adds the
// bytes to Y5.
#define FIND(DATA, MASK) \
	VPOR      DATA, Y5, Y5  \
	VPCMPEQB  DATA, Y0, Y8  \
	VPCMPEQB  DATA, Y1, Y9  \
	VPCMPEQB  DATA, Y2, Y10 \
	VPCMPEQB  DATA, Y3, Y11 \
	VPMINUB   DATA, Y4, Y12 \
	VPCMPEQB  DATA, Y12, Y12 \
	VPOR      Y8, Y9, Y8    \
	VPOR      Y10, Y11, Y10 \
	VPOR      Y8, Y12, Y8   \
	VPOR      Y8, Y10, Y8   \
	VPMOVMSKB Y8, MASK

// func markVectors(m *uint64, b *byte, n int, chars *[4]byte, low byte) (high byte)
TEXT ·markVectors(SB), NOSPLIT, $0-41
	MOVQ         m+0(FP), DI
	MOVQ         b+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         chars+24(FP), AX
	VPBROADCASTB (AX), Y0
	VPBROADCASTB 1(AX), Y1
	VPBROADCASTB 2(AX), Y2
	VPBROADCASTB 3(AX), Y3
	VPBROADCASTB low+32(FP), Y4
	VPXOR        Y5, Y5, Y5

next:
	VMOVDQU (SI), Y6
	VMOVDQU 32(SI), Y7
	FIND(Y6, AX)
	FIND(Y7, BX)
	SHLQ    $32, BX
	ORQ     BX, AX
	MOVQ    AX, (DI)
	ADDQ    $64, SI
	ADDQ    $8, DI
	DECQ    CX
	JNZ     next

	VPMOVMSKB Y5, AX
	TESTL     AX, AX
	SETNE     AX
	SHLB      $7, AX
	MOVB      AX, high+40(FP)
	VZEROUPPER
	RET
