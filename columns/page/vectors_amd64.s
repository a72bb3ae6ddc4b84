//go:build !sluice_noasm

#include "textflag.h"

// func unpack8(dst *uint32, src *byte, n, width int, layout *unpacking)
TEXT ·unpack8(SB), NOSPLIT, $0-40
	MOVQ         dst+0(FP), DI
	MOVQ         src+8(FP), SI
	MOVQ         n+16(FP), DX
	MOVQ         width+24(FP), CX
	MOVQ         layout+32(FP), AX
	VMOVDQU      (AX), Y1
	VMOVDQU      32(AX), Y2
	MOVL         $1, AX
	SHLL         CX, AX
	DECL         AX
	VMOVD        AX, X3
	VPBROADCASTD X3, Y3
	MOVQ         CX, BX
	SHRQ         $1, BX

next:
	VMOVDQU     (SI), X0
	VINSERTI128 $1, (SI)(BX*1), Y0, Y0
	VPSHUFB     Y1, Y0, Y0
	VPSRLVD     Y2, Y0, Y0
	VPAND       Y3, Y0, Y0
	VMOVDQU     Y0, (DI)
	ADDQ        CX, SI
	ADDQ        $32, DI
	SUBQ        $8, DX
	JG          next
	VZEROUPPER
	RET

// func pack8(dst *byte, src *uint32, n, width int)
//
// Neighbours are joined three times: eight values become four pairs, two quadruples, and 128 bits.
TEXT ·pack8(SB), NOSPLIT, $0-32
	MOVQ  dst+0(FP), DI
	MOVQ  src+8(FP), SI
	MOVQ  n+16(FP), DX
	MOVQ  width+24(FP), CX
	VMOVQ CX, X4
	LEAQ  (CX)(CX*1), AX
	VMOVQ AX, X5
	ADDQ  AX, AX
	VMOVQ AX, X6
	MOVQ  $64, BX
	SUBQ  AX, BX
	VMOVQ BX, X7
	VPXOR Y3, Y3, Y3

next:
	VMOVDQU      (SI), Y0
	VPSRLQ       $32, Y0, Y1
	VPBLENDD     $0xAA, Y3, Y0, Y0
	VPSLLQ       X4, Y1, Y1
	VPOR         Y1, Y0, Y0
	VPSRLDQ      $8, Y0, Y1
	VPSLLQ       X5, Y1, Y1
	VPOR         Y1, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPSLLQ       X6, X1, X2
	VPSRLQ       X7, X1, X1
	VPOR         X2, X0, X0
	VPUNPCKLQDQ  X1, X0, X0
	VMOVDQU      X0, (DI)
	ADDQ         $32, SI
	ADDQ         CX, DI
	SUBQ         $8, DX
	JG           next
	VZEROUPPER
	RET

// EXPAND fills a vector of slots with the next values. Y1 has all bits set in the words that get one.
#define EXPAND(levels) \
	VMOVMSKPS Y1, AX; \
	VPMOVZXBD (R9)(AX*8), Y2; \
	VPERMD    (SI)(BX*1), Y2, Y2; \
	VPAND     Y1, Y2, Y2; \
	VMOVDQU   Y2, (DI); \
	POPCNTL   AX, AX; \
	LEAQ      (BX)(AX*4), BX; \
	ADDQ      $32, DI; \
	ADDQ      $levels, R10; \
	CMPQ      R10, CX

// func expandWords(dst, src *byte, srcBytes int, def *uint8, n, size int, places *[256][8]uint8, maxDef uint8) (levels, read int)
TEXT ·expandWords(SB), NOSPLIT, $0-80
	MOVQ    dst+0(FP), DI
	MOVQ    src+8(FP), SI
	MOVQ    srcBytes+16(FP), R8
	MOVQ    def+24(FP), DX
	MOVQ    n+32(FP), CX
	MOVQ    places+48(FP), R9
	MOVBLZX maxDef+56(FP), AX
	VMOVQ   AX, X0
	SUBQ    $32, R8
	XORQ    BX, BX
	XORQ    R10, R10
	CMPQ    size+40(FP), $1
	JNE     double
	VPBROADCASTD X0, Y0

nextSingle:
	CMPQ      BX, R8
	JG        done
	VPMOVZXBD (DX)(R10*1), Y1
	VPCMPEQD  Y0, Y1, Y1
	EXPAND(8)
	JL        nextSingle
	JMP       done

double:
	VPBROADCASTQ X0, Y0

nextDouble:
	CMPQ      BX, R8
	JG        done
	VPMOVZXBQ (DX)(R10*1), Y1
	VPCMPEQQ  Y0, Y1, Y1
	EXPAND(4)
	JL        nextDouble

done:
	VZEROUPPER
	MOVQ R10, levels+64(FP)
	MOVQ BX, read+72(FP)
	RET
