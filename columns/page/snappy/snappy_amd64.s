//go:build !sluice_noasm

#include "textflag.h"

// func decodeElements(dst, src []byte, d, s int, elements *[256]uint32, repeats *[16][64]byte) (int, int)
//
//	SI  src          R12  dst
//	R9  behind the tag     R8  where its bytes go
//	R11 the last R9        R10 the last R8
//	AX  the tag      DX  R9 while the element is decoded
//	CX  its length   BX  its offset     R14  where its bytes come from
TEXT ·decodeElements(SB), NOSPLIT, $0-96
	MOVQ    dst_base+0(FP), R12
	MOVQ    dst_len+8(FP), R10
	MOVQ    src_base+24(FP), SI
	MOVQ    src_len+32(FP), R11
	MOVQ    d+48(FP), R8
	MOVQ    s+56(FP), R9
	MOVQ    elements+64(FP), R13
	LEAQ    -64(R12)(R10*1), R10
	LEAQ    -64(SI)(R11*1), R11
	ADDQ    R12, R8
	ADDQ    SI, R9
	MOVBLZX (R9), AX
	INCQ    R9

	// No jump of the loop touches a boundary of 32 bytes. Skylake and its relatives would decode it again each time.
	PCALIGN $32

next:
	CMPQ R8, R10
	JA   done
	CMPQ R9, R11
	JA   done

	MOVQ  R9, DX
	MOVL  (R9), BX
	MOVL  (R13)(AX*4), R15
	MOVL  AX, CX
	SHRL  $2, CX
	TESTL R15, R15
	JS    odd

	// The next tag lies behind the literal, or behind the offset, which has as many bytes as the kind says.
	MOVBLZX 1(R9)(CX*1), DI
	INCL    CX
	MOVL    AX, R14
	ANDL    $3, R14
	MOVBLZX (R9)(R14*1), AX
	CMOVLEQ DI, AX
	LEAL    (R14*8), DI
	CMOVLEQ CX, R14
	LEAQ    1(R9)(R14*1), R9

	BZHIL   DI, BX, BX
	MOVBLZX R15, CX
	SHRL    $8, R15
	ADDL    R15, BX
	MOVQ    R8, R14
	SUBQ    BX, R14
	CMPQ    R14, R12
	JB      before
	CMPL    BX, CX
	JB      overlap
	TESTL   DI, DI
	CMOVQEQ DX, R14

move:
	VMOVDQU (R14), Y0
	VMOVDQU Y0, (R8)
	CMPL    CX, $32
	JA      long
	ADDQ    CX, R8
	JMP     next

long:
	VMOVDQU 32(R14), Y0
	VMOVDQU Y0, 32(R8)
	ADDQ    CX, R8
	JMP     next

before:
	// The element is a literal near the start of dst, or its offset is wrong.
	TESTL DI, DI
	JNE   wrong
	MOVQ  DX, R14
	JMP   move

odd:
	ANDL    $3, AX
	JEQ     wrong          // a long literal
	INCL    CX
	MOVBLZX 4(R9), AX
	ADDQ    $5, R9
	MOVQ    R8, R14
	SUBQ    R12, R14
	CMPQ    BX, R14
	JA      wrong
	MOVQ    R8, R14
	SUBQ    BX, R14
	CMPL    BX, CX
	JAE     move

overlap:
	// The copy repeats the last BX bytes.
	CMPL           BX, $16
	JAE            steps
	TESTL          BX, BX
	JEQ            wrong
	SHLL           $6, BX
	MOVQ           repeats+72(FP), DI
	VBROADCASTI128 (R14), Y0
	VPSHUFB        (DI)(BX*1), Y0, Y1
	VPSHUFB        32(DI)(BX*1), Y0, Y2
	VMOVDQU        Y1, (R8)
	VMOVDQU        Y2, 32(R8)
	ADDQ           CX, R8
	JMP            next

steps:
	VMOVDQU (R14), X0
	VMOVDQU X0, (R8)
	VMOVDQU 16(R14), X0
	VMOVDQU X0, 16(R8)
	VMOVDQU 32(R14), X0
	VMOVDQU X0, 32(R8)
	VMOVDQU 48(R14), X0
	VMOVDQU X0, 48(R8)
	ADDQ    CX, R8
	JMP     next

wrong:
	MOVQ DX, R9

done:
	VZEROUPPER
	DECQ R9
	SUBQ R12, R8
	SUBQ SI, R9
	MOVQ R8, ret+80(FP)
	MOVQ R9, ret1+88(FP)
	RET
