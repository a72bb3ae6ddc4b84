//go:build !sluice_noasm

#include "textflag.h"

// func expand4(dst, src *byte, def *uint8, n int, maxDef uint8) int
TEXT ·expand4(SB), NOSPLIT, $0-48
	MOVQ         dst+0(FP), DI
	MOVQ         src+8(FP), SI
	MOVQ         def+16(FP), DX
	MOVQ         n+24(FP), CX
	MOVBLZX      maxDef+32(FP), AX
	VPBROADCASTB AX, X0
	XORQ         BX, BX

next:
	VPCMPEQB    (DX), X0, K1
	VPEXPANDD.Z (SI)(BX*4), K1, Z1
	VMOVDQU32   Z1, (DI)
	KMOVW       K1, AX
	POPCNTL     AX, AX
	ADDQ        AX, BX
	ADDQ        $16, DX
	ADDQ        $64, DI
	SUBQ        $16, CX
	JG          next
	VZEROUPPER
	MOVQ        BX, ret+40(FP)
	RET

// func expand8(dst, src *byte, def *uint8, n int, maxDef uint8) int
TEXT ·expand8(SB), NOSPLIT, $0-48
	MOVQ         dst+0(FP), DI
	MOVQ         src+8(FP), SI
	MOVQ         def+16(FP), DX
	MOVQ         n+24(FP), CX
	MOVBLZX      maxDef+32(FP), AX
	VPBROADCASTB AX, X0
	XORQ         BX, BX

next:
	VMOVQ       (DX), X2
	VPCMPEQB    X2, X0, K1
	VPEXPANDQ.Z (SI)(BX*8), K1, Z1
	VMOVDQU64   Z1, (DI)
	KMOVB       K1, AX
	POPCNTL     AX, AX
	ADDQ        AX, BX
	ADDQ        $8, DX
	ADDQ        $64, DI
	SUBQ        $8, CX
	JG          next
	VZEROUPPER
	MOVQ        BX, ret+40(FP)
	RET

DATA numbers<>+0(SB)/8, $0x0706050403020100
DATA numbers<>+8(SB)/8, $0x0F0E0D0C0B0A0908
GLOBL numbers<>(SB), RODATA|NOPTR, $16

// func unpack16(dst *uint32, src *byte, n, width int)
//
// Each lane gets the four bytes in which its value begins (Z1), and moves the value to the lowest bits (Z2, Z3).
TEXT ·unpack16(SB), NOSPLIT, $0-32
	MOVQ         dst+0(FP), DI
	MOVQ         src+8(FP), SI
	MOVQ         n+16(FP), DX
	MOVQ         width+24(FP), CX
	VPMOVZXBD    numbers<>(SB), Z0
	VPBROADCASTD CX, Z1
	VPMULLD      Z1, Z0, Z0
	MOVL         $7, AX
	VPBROADCASTD AX, Z2
	VPANDD       Z0, Z2, Z2
	VPSRLD       $3, Z0, Z0
	MOVL         $0x01010101, AX
	VPBROADCASTD AX, Z1
	VPMULLD      Z1, Z0, Z0
	MOVL         $0x03020100, AX
	VPBROADCASTD AX, Z1
	VPADDD       Z0, Z1, Z1
	MOVL         $1, AX
	SHLL         CX, AX
	DECL         AX
	VPBROADCASTD AX, Z3

	// K1 selects the bytes of 16 values, so that no others are read.
	ADDQ  CX, CX
	MOVL  $1, AX
	SHLQ  CX, AX
	DECQ  AX
	KMOVQ AX, K1

next:
	VMOVDQU8.Z (SI), K1, Z0
	VPERMB     Z0, Z1, Z0
	VPSRLVD    Z2, Z0, Z0
	VPANDD     Z3, Z0, Z0
	VMOVDQU32  Z0, (DI)
	ADDQ       CX, SI
	ADDQ       $64, DI
	SUBQ       $16, DX
	JG         next
	VZEROUPPER
	RET
