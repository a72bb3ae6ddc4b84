//go:build !sluice_noasm

#include "textflag.h"
#include "go_asm.h"

// PUT adds the lowest CX bits of a register to AX, which has DX bits.
#define PUT(value) \
	BZHIL CX, value, R15 \
	SHLXQ DX, R15, R15   \
	ORQ   R15, AX        \
	ADDL  CX, DX

// SYMBOL is stream.putSymbol. It loads the symbol of the sequence at SI.
#define SYMBOL(field, symbol, state) \
	MOVBLZX (4*field)(SI), symbol                                  \
	MOVL    (field*table__size+coding_deltaBits)(R9)(symbol*8), CX  \
	ADDL    state, CX                                              \
	SHRL    $16, CX                                                \
	PUT(state)                                                     \
	SHRXL   CX, state, state                                       \
	MOVWQSX (field*table__size+coding_deltaState)(R9)(symbol*8), CX \
	ADDQ    CX, state                                              \
	MOVWLZX (field*table__size+table_states)(R9)(state*2), state

// EXTRA adds the extra bits of a field.
#define EXTRA(field, symbol) \
	MOVBLZX (field*table__size+coding_extraBits)(R9)(symbol*8), CX \
	MOVL    (4*field)(SI), R15                                    \
	SHRL    $8, R15                                               \
	PUT(R15)

// FLUSH is stream.flush.
#define FLUSH \
	MOVQ  AX, (DI)   \
	MOVL  DX, CX     \
	ANDL  $56, CX    \
	SHRXQ CX, AX, AX \
	SHRL  $3, CX     \
	ADDQ  CX, DI     \
	ANDL  $7, DX

// func putWide(w *stream, sequences []sequence, tables *[numFields]table)
//
//	SI  the sequence     R8  the first one
//	DI  the next byte    R9  tables
//	R10, R11, R12  the states of literals, offset and length
//	BX,  R13, R14  their symbols
TEXT ·putWide(SB), NOSPLIT, $0-40
	MOVQ w+0(FP), BX
	MOVQ sequences_base+8(FP), R8
	MOVQ sequences_len+16(FP), SI
	MOVQ tables+32(FP), R9
	LEAQ (SI)(SI*2), SI
	LEAQ (R8)(SI*4), SI
	MOVQ stream_buf(BX), DI
	ADDQ stream_size(BX), DI
	MOVQ stream_pending(BX), AX
	MOVQ stream_numPending(BX), DX
	MOVL (stream_states+4*const_literalsField)(BX), R10
	MOVL (stream_states+4*const_offsetField)(BX), R11
	MOVL (stream_states+4*const_lengthField)(BX), R12
	JMP  test

next:
	SUBQ $12, SI
	SYMBOL(const_offsetField, R13, R11)
	SYMBOL(const_lengthField, R14, R12)
	SYMBOL(const_literalsField, BX, R10)
	FLUSH
	EXTRA(const_literalsField, BX)
	EXTRA(const_lengthField, R14)
	EXTRA(const_offsetField, R13)
	FLUSH

test:
	CMPQ SI, R8
	JHI  next

	MOVQ w+0(FP), BX
	SUBQ stream_buf(BX), DI
	MOVQ DI, stream_size(BX)
	MOVQ AX, stream_pending(BX)
	MOVQ DX, stream_numPending(BX)
	MOVL R10, (stream_states+4*const_literalsField)(BX)
	MOVL R11, (stream_states+4*const_offsetField)(BX)
	MOVL R12, (stream_states+4*const_lengthField)(BX)
	RET

// CODE puts the code of the literal at an offset from SI below the bits of a register, whose number is in count.
#define CODE(offset, bits, count) \
	MOVBLZX offset(SI), R14            \
	MOVWLZX code_length(R9)(R14*4), CX \
	MOVWLZX code_value(R9)(R14*4), R14 \
	SHLXQ   CX, bits, bits             \
	ORQ     R14, bits                  \
	ADDL    CX, count

// GROUP sets a register to the codes of four literals, and count to their length.
#define GROUP(offset, bits, count) \
	MOVBLZX offset(SI), R14               \
	MOVWLZX code_length(R9)(R14*4), count \
	MOVWLZX code_value(R9)(R14*4), bits   \
	CODE((offset+1), bits, count)         \
	CODE((offset+2), bits, count)         \
	CODE((offset+3), bits, count)

// func putCodesWide(w *stream, literals []byte, codes *[256]code)
//
//	SI  the literals     R8  the first one
//	DI  the next byte    R9  codes
TEXT ·putCodesWide(SB), NOSPLIT, $0-40
	MOVQ w+0(FP), BX
	MOVQ literals_base+8(FP), R8
	MOVQ literals_len+16(FP), SI
	MOVQ codes+32(FP), R9
	ADDQ R8, SI
	MOVQ stream_buf(BX), DI
	ADDQ stream_size(BX), DI
	MOVQ stream_pending(BX), AX
	MOVQ stream_numPending(BX), DX
	JMP  test

next:
	SUBQ  $8, SI
	GROUP(4, R10, R11)
	GROUP(0, R12, R13)
	SHLXQ DX, R10, R10
	ORQ   R10, AX
	ADDL  R11, DX
	FLUSH
	SHLXQ DX, R12, R12
	ORQ   R12, AX
	ADDL  R13, DX
	FLUSH

test:
	CMPQ SI, R8
	JHI  next

	SUBQ stream_buf(BX), DI
	MOVQ DI, stream_size(BX)
	MOVQ AX, stream_pending(BX)
	MOVQ DX, stream_numPending(BX)
	RET

// LOOK sets a vector to the entries for the lowest six bits of the literals in Z0.
#define LOOK(first, second, to) \
	VMOVDQA64 Z0, to \
	VPERMI2W  second, first, to

// LANE writes the group at an offset from R10. Its length is 64 bytes further.
#define LANE(at) \
	SHLXQ DX, at(R10), R11 \
	ORQ   R11, AX          \
	ADDL  (64+at)(R10), DX \
	FLUSH

#define FILL(op, n, z) \
	MOVL $n, CX \
	op   CX, z

// func putCodesInLanes(w *stream, literals []byte, packed *[256]uint16)
//
// Z16 to Z23 hold all codes. Those of 32 literals are looked up together, and joined to pairs and then to groups. The
// groups of 16 vectors wait on the stack from R12 on, because reading a part of a recent store would stall.
TEXT ·putCodesInLanes(SB), 0, $2112-40
	MOVQ      w+0(FP), BX
	MOVQ      literals_base+8(FP), R8
	MOVQ      literals_len+16(FP), SI
	MOVQ      packed+32(FP), R9
	ADDQ      R8, SI
	MOVQ      stream_buf(BX), DI
	ADDQ      stream_size(BX), DI
	MOVQ      stream_pending(BX), AX
	MOVQ      stream_numPending(BX), DX
	LEAQ      63(SP), R12
	ANDQ      $-64, R12
	LEAQ      2048(R12), R13
	VMOVDQU64 (R9), Z16
	VMOVDQU64 64(R9), Z17
	VMOVDQU64 128(R9), Z18
	VMOVDQU64 192(R9), Z19
	VMOVDQU64 256(R9), Z20
	VMOVDQU64 320(R9), Z21
	VMOVDQU64 384(R9), Z22
	VMOVDQU64 448(R9), Z23
	FILL(VPBROADCASTW, 64, Z24)
	FILL(VPBROADCASTW, 128, Z25)
	FILL(VPBROADCASTD, 0xfff, Z26)
	FILL(VPBROADCASTQ, 0xffffffff, Z27)

more:
	MOVQ R12, R14

next:
	SUBQ      $32, SI
	VPMOVZXBW (SI), Z0
	VPTESTMW  Z24, Z0, K1
	VPTESTMW  Z25, Z0, K2
	LOOK(Z16, Z17, Z1)
	LOOK(Z18, Z19, Z2)
	LOOK(Z20, Z21, Z3)
	LOOK(Z22, Z23, Z4)
	VMOVDQU16 Z2, K1, Z1
	VMOVDQU16 Z4, K1, Z3
	VMOVDQU16 Z3, K2, Z1

	// Pairs in Z1, with their lengths in Z2. The later literal has the lower bits.
	VPSRLD  $28, Z1, Z3
	VPSRLW  $12, Z1, Z2
	VPANDD  Z26, Z2, Z2
	VPADDD  Z3, Z2, Z2
	VPSRLD  $16, Z1, Z4
	VPANDD  Z26, Z4, Z4
	VPANDD  Z26, Z1, Z1
	VPSLLVD Z3, Z1, Z1
	VPORD   Z4, Z1, Z1

	// Groups, whose lengths are the lower halves in Z2.
	VPSRLQ    $32, Z2, Z3
	VPADDD    Z3, Z2, Z2
	VPSRLQ    $32, Z1, Z4
	VPANDQ    Z27, Z1, Z1
	VPSLLVQ   Z3, Z1, Z1
	VPORQ     Z4, Z1, Z1
	VMOVDQA64 Z1, (R14)
	VMOVDQA64 Z2, 64(R14)
	ADDQ      $128, R14
	CMPQ      SI, R8
	JEQ       joined
	CMPQ      R14, R13
	JNE       next

joined:
	MOVQ R12, R10

write:
	LANE(56)
	LANE(48)
	LANE(40)
	LANE(32)
	LANE(24)
	LANE(16)
	LANE(8)
	LANE(0)
	ADDQ $128, R10
	CMPQ R10, R14
	JNE  write
	CMPQ SI, R8
	JNE  more

	SUBQ stream_buf(BX), DI
	MOVQ DI, stream_size(BX)
	MOVQ AX, stream_pending(BX)
	MOVQ DX, stream_numPending(BX)
	VZEROUPPER
	RET
