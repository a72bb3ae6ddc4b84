//go:build !sluice_noasm

#include "textflag.h"
#include "go_asm.h"

// func max32(codes *uint32, n int) uint32
TEXT ·max32(SB), NOSPLIT, $0-20
	MOVQ  codes+0(FP), SI
	MOVQ  n+8(FP), CX
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1

next:
	VPMAXUD (SI), Y0, Y0
	VPMAXUD 32(SI), Y1, Y1
	ADDQ    $64, SI
	SUBQ    $16, CX
	JG      next

	VPMAXUD      Y1, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPMAXUD      X1, X0, X0
	VPSRLDQ      $8, X0, X1
	VPMAXUD      X1, X0, X0
	VPSRLDQ      $4, X0, X1
	VPMAXUD      X1, X0, X0
	VMOVD        X0, AX
	MOVL         AX, ret+16(FP)
	VZEROUPPER
	RET

// WIDEN extends codes of a size with the instruction op.
#define WIDEN(op, size) \
	MOVQ    dst+0(FP), DI; \
	MOVQ    src+8(FP), SI; \
	MOVQ    n+16(FP), CX; \
next: \
	op      (SI), Y0; \
	op      (8*size)(SI), Y1; \
	VMOVDQU Y0, (DI); \
	VMOVDQU Y1, 32(DI); \
	ADDQ    $(16*size), SI; \
	ADDQ    $64, DI; \
	SUBQ    $16, CX; \
	JG      next; \
	VZEROUPPER; \
	RET

// func widen8(dst *uint32, src *byte, n int)
TEXT ·widen8(SB), NOSPLIT, $0-24
	WIDEN(VPMOVZXBD, 1)

// func widen16(dst *uint32, src *byte, n int)
TEXT ·widen16(SB), NOSPLIT, $0-24
	WIDEN(VPMOVZXWD, 2)

// func clearAbsent32(codes *uint32, def *uint8, n int, maxDef uint8)
TEXT ·clearAbsent32(SB), NOSPLIT, $0-25
	MOVQ         codes+0(FP), DI
	MOVQ         def+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVBLZX      maxDef+24(FP), AX
	VMOVD        AX, X0
	VPBROADCASTD X0, Y0

next:
	VPMOVZXBD (SI), Y1
	VPCMPEQD  Y0, Y1, Y1
	VPAND     (DI), Y1, Y1
	VMOVDQU   Y1, (DI)
	ADDQ      $8, SI
	ADDQ      $32, DI
	SUBQ      $8, CX
	JG        next
	VZEROUPPER
	RET

// func setAbsent64(words *uint64, def *uint8, n int, to uint64, maxDef uint8)
TEXT ·setAbsent64(SB), NOSPLIT, $0-33
	MOVQ         words+0(FP), DI
	MOVQ         def+8(FP), SI
	MOVQ         n+16(FP), CX
	VPBROADCASTQ to+24(FP), Y2
	MOVBLZX      maxDef+32(FP), AX
	VMOVQ        AX, X0
	VPBROADCASTQ X0, Y0

next:
	VPMOVZXBQ (SI), Y1
	VPCMPEQQ  Y0, Y1, Y1
	VBLENDVPD Y1, (DI), Y2, Y1
	VMOVDQU   Y1, (DI)
	ADDQ      $4, SI
	ADDQ      $32, DI
	SUBQ      $4, CX
	JG        next
	VZEROUPPER
	RET

// func gatherWide(dst, src *Wide, indices *uint32, n int)
TEXT ·gatherWide(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ indices+16(FP), BX
	MOVQ n+24(FP), CX

next:
	MOVL       (4*const_gatheredAhead)(BX), DX
	MOVL       (BX), AX
	SHLQ       $4, DX
	SHLQ       $4, AX
	PREFETCHT0 (SI)(DX*1)
	VMOVDQU    (SI)(AX*1), X0
	VMOVDQU    X0, (DI)
	ADDQ       $4, BX
	ADDQ       $16, DI
	DECQ       CX
	JNE        next
	RET
