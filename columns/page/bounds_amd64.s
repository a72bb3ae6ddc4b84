//go:build !sluice_noasm

#include "textflag.h"

// The keys of minMaxNumbers, two vectors of numbers at a time: Y0 and Y1 have the smallest keys of each lane, Y2 and Y3
// the largest ones. Y14 is flip and Y13 negative.

#define STORE \
	VMOVDQU Y0, (DI); \
	VMOVDQU Y1, 32(DI); \
	VMOVDQU Y2, 64(DI); \
	VMOVDQU Y3, 96(DI); \
	VZEROUPPER; \
	RET

// func extremes64(ends *[16]uint64, vals *byte, n int, flip, negative uint64)
//
// AVX2 compares only signed numbers, so the highest bit of the keys is inverted until the end. Y15 has this bit.
TEXT ·extremes64(SB), NOSPLIT, $0-40
	MOVQ         ends+0(FP), DI
	MOVQ         vals+8(FP), SI
	MOVQ         n+16(FP), CX
	VPBROADCASTQ flip+24(FP), Y14
	VPBROADCASTQ negative+32(FP), Y13
	VPXOR        Y12, Y12, Y12
	VPCMPEQD     Y15, Y15, Y15
	VPSRLQ       $1, Y15, Y0
	VPSLLQ       $63, Y15, Y15
	VMOVDQA      Y0, Y1
	VMOVDQA      Y15, Y2
	VMOVDQA      Y15, Y3
	VPANDN       Y13, Y14, Y13 // so that an exclusive OR with flip is also an OR
	VPXOR        Y15, Y14, Y14

next:
	VMOVDQU   (SI), Y4
	VMOVDQU   32(SI), Y5
	VPCMPGTQ  Y4, Y12, Y6
	VPCMPGTQ  Y5, Y12, Y7
	VPAND     Y13, Y6, Y6
	VPAND     Y13, Y7, Y7
	VPXOR     Y14, Y6, Y6
	VPXOR     Y14, Y7, Y7
	VPXOR     Y6, Y4, Y4
	VPXOR     Y7, Y5, Y5
	VPCMPGTQ  Y4, Y0, Y6
	VPCMPGTQ  Y5, Y1, Y7
	VPCMPGTQ  Y2, Y4, Y8
	VPCMPGTQ  Y3, Y5, Y9
	VBLENDVPD Y6, Y4, Y0, Y0
	VBLENDVPD Y7, Y5, Y1, Y1
	VBLENDVPD Y8, Y4, Y2, Y2
	VBLENDVPD Y9, Y5, Y3, Y3
	ADDQ      $64, SI
	SUBQ      $64, CX
	JG        next
	VPXOR     Y15, Y0, Y0
	VPXOR     Y15, Y1, Y1
	VPXOR     Y15, Y2, Y2
	VPXOR     Y15, Y3, Y3
	STORE

// func extremes32(ends *[16]uint64, vals *byte, n int, flip, negative uint32)
TEXT ·extremes32(SB), NOSPLIT, $0-32
	MOVQ         ends+0(FP), DI
	MOVQ         vals+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVL         flip+24(FP), AX
	MOVL         negative+28(FP), BX
	VMOVD        AX, X14
	VMOVD        BX, X13
	VPBROADCASTD X14, Y14
	VPBROADCASTD X13, Y13
	VPCMPEQD     Y0, Y0, Y0
	VMOVDQA      Y0, Y1
	VPXOR        Y2, Y2, Y2
	VPXOR        Y3, Y3, Y3

next:
	VMOVDQU (SI), Y4
	VMOVDQU 32(SI), Y5
	VPSRAD  $31, Y4, Y6
	VPSRAD  $31, Y5, Y7
	VPAND   Y13, Y6, Y6
	VPAND   Y13, Y7, Y7
	VPOR    Y14, Y6, Y6
	VPOR    Y14, Y7, Y7
	VPXOR   Y6, Y4, Y4
	VPXOR   Y7, Y5, Y5
	VPMINUD Y4, Y0, Y0
	VPMINUD Y5, Y1, Y1
	VPMAXUD Y4, Y2, Y2
	VPMAXUD Y5, Y3, Y3
	ADDQ    $64, SI
	SUBQ    $64, CX
	JG      next
	STORE

// COMPARE sets the flags as an unsigned comparison of the array at SI, which has DX bytes, with the array at other. Both
// begin with their length. It reads up to 32 bytes after the shorter one.
#define COMPARE(other, next, differ, lengths, end) \
	MOVL      (other), BX; \
	CMPL      BX, DX; \
	CMOVLHI   DX, BX; \
	XORL      CX, CX; \
next: \
	VMOVDQU   4(SI)(CX*1), Y0; \
	VPCMPEQB  4(other)(CX*1), Y0, Y0; \
	VPMOVMSKB Y0, AX; \
	INCL      AX; \
	JNZ       differ; \
	ADDL      $32, CX; \
	CMPL      CX, BX; \
	JCS       next; \
lengths: \
	CMPL      DX, (other); \
	JMP       end; \
differ: \
	BSFL      AX, AX; \
	ADDL      AX, CX; \
	CMPL      CX, BX; \
	JCC       lengths; \
	MOVBLZX   4(SI)(CX*1), AX; \
	CMPB      AX, 4(other)(CX*1); \
end:

// func extremeArrays(vals *byte, n int) (lo, hi, end int)
TEXT ·extremeArrays(SB), NOSPLIT, $0-40
	MOVQ vals+0(FP), DI
	MOVQ n+8(FP), R10
	LEAQ -32(DI)(R10*1), R10
	MOVQ DI, SI
	MOVQ DI, R8 // the least array
	MOVQ DI, R9 // the greatest array

array:
	MOVL       (SI), DX
	LEAQ       4(SI)(DX*1), R11
	CMPQ       R11, R10
	JHI        done
	PREFETCHT0 1024(SI)
	COMPARE(R8, loNext, loDiffer, loLengths, loEnd)
	JCC        notLeast
	MOVQ       SI, R8

notLeast:
	COMPARE(R9, hiNext, hiDiffer, hiLengths, hiEnd)
	JLS  notGreatest
	MOVQ SI, R9

notGreatest:
	MOVQ R11, SI
	JMP  array

done:
	SUBQ DI, R8
	SUBQ DI, R9
	SUBQ DI, SI
	MOVQ R8, lo+16(FP)
	MOVQ R9, hi+24(FP)
	MOVQ SI, end+32(FP)
	VZEROUPPER
	RET
