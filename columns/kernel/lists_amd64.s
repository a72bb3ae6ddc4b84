//go:build !sluice_noasm

#include "textflag.h"

// func equalVectors(b []byte, word uint64) int
TEXT ·equalVectors(SB), NOSPLIT, $0-40
	MOVQ         b_base+0(FP), SI
	MOVQ         b_len+8(FP), CX
	VPBROADCASTQ word+24(FP), Y0
	SUBQ         $32, CX
	MOVQ         $-32, AX

next:
	ADDQ   $32, AX
	CMPQ   AX, CX
	JG     done
	VPXOR  (SI)(AX*1), Y0, Y1
	VPTEST Y1, Y1
	JEQ    next

done:
	MOVQ AX, ret+32(FP)
	VZEROUPPER
	RET

// LIST points a register to a list, and prefetches later steps: the processor cannot follow so many lists.
#define LIST(i, r) \
	MOVL       (4*i)(CX), r; \
	LEAQ       (SI)(r*4), r; \
	PREFETCHT0 128(r)

// FOUR transposes the four steps at an offset.
#define FOUR(at) \
	VMOVDQU     at(AX), X0; \
	VMOVDQU     at(BX), X1; \
	VMOVDQU     at(R8), X2; \
	VMOVDQU     at(R9), X3; \
	VINSERTI128 $1, at(R10), Y0, Y0; \
	VINSERTI128 $1, at(R11), Y1, Y1; \
	VINSERTI128 $1, at(R12), Y2, Y2; \
	VINSERTI128 $1, at(R13), Y3, Y3; \
	VPUNPCKLDQ  Y1, Y0, Y4; \
	VPUNPCKHDQ  Y1, Y0, Y5; \
	VPUNPCKLDQ  Y3, Y2, Y6; \
	VPUNPCKHDQ  Y3, Y2, Y7; \
	VPUNPCKLQDQ Y6, Y4, Y0; \
	VPUNPCKHQDQ Y6, Y4, Y1; \
	VPUNPCKLQDQ Y7, Y5, Y2; \
	VPUNPCKHQDQ Y7, Y5, Y3; \
	VMOVDQU     Y0, (DI); \
	VMOVDQU     Y1, (DI)(DX*1); \
	LEAQ        (DI)(DX*2), DI; \
	VMOVDQU     Y2, (DI); \
	VMOVDQU     Y3, (DI)(DX*1); \
	LEAQ        (DI)(DX*2), DI

// func transpose8(dst, src, starts *uint32, stride int)
TEXT ·transpose8(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ starts+16(FP), CX
	MOVQ stride+24(FP), DX
	LIST(0, AX)
	LIST(1, BX)
	LIST(2, R8)
	LIST(3, R9)
	LIST(4, R10)
	LIST(5, R11)
	LIST(6, R12)
	LIST(7, R13)
	FOUR(0)
	FOUR(16)
	FOUR(32)
	FOUR(48)
	VZEROUPPER
	RET

// EIGHT stores the positions of the lowest eight bits of AX. Y2 is that of the first bit, and Y3 is 8.
#define EIGHT \
	MOVBLZX   AX, R10; \
	VPMOVZXBD (R9)(R10*8), Y1; \
	VPADDD    Y2, Y1, Y1; \
	VMOVDQU   Y1, (DI)(BX*4); \
	POPCNTL   R10, R10; \
	ADDQ      R10, BX; \
	SHRL      $8, AX; \
	VPADDD    Y3, Y2, Y2

// func findZeros(dst []uint32, levels []uint8, from int, positions *[256][8]uint8) (n, next int)
TEXT ·findZeros(SB), NOSPLIT, $0-80
	MOVQ         dst_base+0(FP), DI
	MOVQ         dst_len+8(FP), R8
	MOVQ         levels_base+24(FP), SI
	MOVQ         levels_len+32(FP), CX
	MOVQ         from+48(FP), DX
	MOVQ         positions+56(FP), R9
	SUBQ         $32, R8
	SUBQ         $32, CX
	XORL         BX, BX
	MOVL         $8, AX
	VMOVD        AX, X3
	VPBROADCASTD X3, Y3
	VPXOR        Y0, Y0, Y0

vector:
	CMPQ         DX, CX
	JG           done
	CMPQ         BX, R8
	JG           done
	VPCMPEQB     (SI)(DX*1), Y0, Y1
	VPMOVMSKB    Y1, AX
	VMOVD        DX, X2
	ADDQ         $32, DX
	TESTL        AX, AX
	JEQ          vector
	VPBROADCASTD X2, Y2
	EIGHT
	EIGHT
	EIGHT
	EIGHT
	JMP          vector

done:
	MOVQ BX, n+64(FP)
	MOVQ DX, next+72(FP)
	VZEROUPPER
	RET
