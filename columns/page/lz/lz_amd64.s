#include "textflag.h"
#include "go_asm.h"

// func searchWide(b *byte, table *uint32, matches *Match, factor uint64, shift, last int) (n, end int)
//
//	SI  b              R14, R10  b minus the offset, and minus the other offset
//	R8  the position   R9   the end of the last match
//	R11 table          DI   the next match
//	R12 factor         R13  shift
TEXT ·searchWide(SB), NOSPLIT, $0-64
	MOVQ b+0(FP), SI
	MOVQ table+8(FP), R11
	MOVQ matches+16(FP), DI
	MOVQ factor+24(FP), R12
	MOVQ shift+32(FP), R13
	LEAQ -1(SI), R14
	MOVQ R14, R10
	MOVQ $1, R8
	MOVQ $-const_before, R9
	PCALIGN $32

probe:
	MOVQ  (SI)(R8*1), AX
	MOVQ  1(SI)(R8*1), BX
	IMULQ R12, AX
	IMULQ R12, BX
	SHRXQ R13, AX, AX
	SHRXQ R13, BX, BX
	MOVL  (R11)(AX*4), CX
	MOVL  (R11)(BX*4), DX
	LEAQ  1(R8), R15
	MOVL  R8, (R11)(AX*4)
	MOVL  R15, (R11)(BX*4)

	MOVL 2(SI)(R8*1), AX
	CMPL AX, 2(R14)(R8*1)
	JEQ  repeated
	MOVL (SI)(R8*1), AX
	CMPL AX, (SI)(CX*1)
	JEQ  first
	MOVL 1(SI)(R8*1), AX
	CMPL AX, (SI)(DX*1)
	JEQ  second

	MOVQ R8, AX
	SUBQ R9, AX
	SHRQ $const_skipBits, AX
	LEAQ const_step(R8)(AX*1), R8
	CMPQ R8, last+40(FP)
	JLE  probe
	JMP  done

repeated:
	ADDQ $2, R8
	JMP  found

second:
	MOVQ R15, R8
	MOVQ DX, CX

first:
	MOVQ R14, R10
	LEAQ (SI)(CX*1), R14
	SUBQ R8, R14

found:
	// BX becomes the start of the match, and R8 its end.
	MOVQ    -8(SI)(R8*1), AX
	XORQ    -8(R14)(R8*1), AX
	LZCNTQ  AX, AX
	SHRL    $3, AX
	MOVQ    R8, BX
	SUBQ    AX, BX
	CMPQ    BX, R9
	CMOVQLT R9, BX

extend:
	VMOVDQU   (SI)(R8*1), Y0
	VPCMPEQB  (R14)(R8*1), Y0, Y0
	VPMOVMSKB Y0, AX
	NOTL      AX
	TZCNTL    AX, AX
	LEAQ      (R8)(AX*1), R8
	JCS       long           // all bytes are equal

store:
	MOVQ BX, AX
	SUBQ R9, AX
	MOVL AX, Match_Literals(DI)
	MOVQ R8, AX
	SUBQ BX, AX
	MOVL AX, Match_Length(DI)
	MOVQ SI, AX
	SUBQ R14, AX
	MOVL AX, Match_Offset(DI)
	ADDQ $Match__size, DI
	MOVQ R8, R9
	CMPQ R8, last+40(FP)
	JGT  done

	MOVL  (SI)(R8*1), AX
	CMPL  AX, (R10)(R8*1)
	JNE   probe
	XCHGQ R10, R14
	MOVQ  R8, BX
	JMP   extend

long:
	CMPQ R8, last+40(FP)
	JLE  extend
	JMP  store

done:
	MOVQ DI, AX
	SUBQ matches+16(FP), AX
	XORL DX, DX
	MOVL $Match__size, CX
	DIVL CX
	MOVQ AX, n+48(FP)
	MOVQ R9, end+56(FP)
	VZEROUPPER
	RET
