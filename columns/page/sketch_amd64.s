//go:build !sluice_noasm

#include "textflag.h"
#include "go_asm.h"

// A number is chosen if the highest bits of its product are 1. The upper half of that product is the sum of three
// products of halves. Y8 and Y9 have the lower and the upper half of the factor in each lane of 32 bits.
#define BEGIN \
	MOVQ         numbers+0(FP), SI; \
	MOVQ         $const_choosingFactor, AX; \
	VMOVQ        AX, X0; \
	VPBROADCASTD X0, Y8; \
	VPSRLQ       $32, X0, X0; \
	VPBROADCASTD X0, Y9; \
	VPCMPEQD     Y10, Y10, Y10; \
	VPSRLD       $31, Y10, Y10; \
	MOVL         $56, CX

// UPPER sets Y1 to the upper halves of the products of the eight numbers in Y0.
#define UPPER \
	VPSRLQ   $32, Y0, Y2; \
	VPMULUDQ Y8, Y0, Y1; \
	VPMULUDQ Y8, Y2, Y2; \
	VPSRLQ   $32, Y1, Y1; \
	VPBLENDD $0xaa, Y2, Y1, Y1; \
	VPMULLD  Y9, Y0, Y0; \
	VPADDD   Y0, Y1, Y1

// NEXT shifts the bits for Y1 into AX, and continues with the numbers before them.
#define NEXT \
	VPSRLD    $(32-const_numberShift), Y1, Y1; \
	VPCMPEQD  Y10, Y1, Y1; \
	VMOVMSKPS Y1, BX; \
	SHLQ      $8, AX; \
	ORQ       BX, AX; \
	SUBQ      $8, CX; \
	JGE       next; \
	VZEROUPPER

// func choose32(numbers unsafe.Pointer) uint64
TEXT ·choose32(SB), NOSPLIT, $0-16
	BEGIN

next:
	VMOVDQU (SI)(CX*4), Y0
	UPPER
	NEXT
	MOVQ    AX, ret+8(FP)
	RET

// func choose64(numbers unsafe.Pointer) uint64
TEXT ·choose64(SB), NOSPLIT, $0-16
	BEGIN

next:
	VMOVDQU (SI)(CX*8), Y3
	VSHUFPS $0x88, 32(SI)(CX*8), Y3, Y0
	VSHUFPS $0xdd, 32(SI)(CX*8), Y3, Y3
	UPPER
	VPMULLD Y8, Y3, Y3
	VPADDD  Y3, Y1, Y1
	VPERMQ  $0xd8, Y1, Y1
	NEXT
	MOVQ    AX, ret+8(FP)
	RET
