//go:build !sluice_noasm

#include "textflag.h"

// func addVectors(sums, cells *uint64, n int) (total uint64)
TEXT ·addVectors(SB), NOSPLIT, $0-32
	MOVQ  sums+0(FP), DI
	MOVQ  cells+8(FP), SI
	MOVQ  n+16(FP), CX
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1

next:
	VMOVDQU (SI), Y2
	VMOVDQU 32(SI), Y3
	VPADDQ  Y2, Y0, Y0
	VPADDQ  Y3, Y1, Y1
	VPADDQ  (DI), Y2, Y2
	VPADDQ  32(DI), Y3, Y3
	VMOVDQU Y2, (DI)
	VMOVDQU Y3, 32(DI)
	ADDQ    $64, SI
	ADDQ    $64, DI
	SUBQ    $8, CX
	JG      next

	VPADDQ       Y1, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPADDQ       X1, X0, X0
	VPSRLDQ      $8, X0, X1
	VPADDQ       X1, X0, X0
	VMOVQ        X0, total+24(FP)
	VZEROUPPER
	RET
