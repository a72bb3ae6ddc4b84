//go:build !sluice_noasm

#include "go_asm.h"
#include "textflag.h"

// SEPARATE stores a half of the words, and sets LINES to -1 for each line end.
#define SEPARATE(HALF, LINES) \
	VMOVDQU   (32*HALF)(SI), Y6 \
	VPOR      Y6, Y5, Y5        \
	VPCMPEQB  Y6, Y0, Y7        \
	VPCMPEQB  Y6, Y1, LINES     \
	VPCMPEQB  Y6, Y2, Y6        \
	VPOR      LINES, Y7, Y7     \
	VPMOVMSKB Y7, AX            \
	VPMOVMSKB Y6, BX            \
	MOVL      AX, (4*HALF)(DI)  \
	MOVL      BX, (4*HALF)(R8)

// func separateVectors(ends, quotes Marks, b []byte, chars *[3]byte) (lines int, ascii bool)
TEXT ·separateVectors(SB), NOSPLIT, $0-89
	MOVQ         ends_base+0(FP), DI
	MOVQ         ends_len+8(FP), CX
	MOVQ         quotes_base+24(FP), R8
	MOVQ         b_base+48(FP), SI
	MOVQ         chars+72(FP), AX
	VPBROADCASTB (AX), Y0
	VPBROADCASTB 1(AX), Y1
	VPBROADCASTB 2(AX), Y2
	VPXOR        Y3, Y3, Y3
	VPXOR        Y4, Y4, Y4
	VPXOR        Y5, Y5, Y5
	PCALIGN      $32

next:
	SEPARATE(0, Y8)
	SEPARATE(1, Y9)
	VPADDB  Y8, Y9, Y8
	VPABSB  Y8, Y8
	VPSADBW Y3, Y8, Y8
	VPADDQ  Y8, Y4, Y4
	ADDQ    $64, SI
	ADDQ    $8, DI
	ADDQ    $8, R8
	DECQ    CX
	JNZ     next

	VEXTRACTI128 $1, Y4, X3
	VPADDQ       X3, X4, X4
	VMOVQ        X4, AX
	VPEXTRQ      $1, X4, BX
	ADDQ         BX, AX
	MOVQ         AX, lines+80(FP)
	VPMOVMSKB    Y5, AX
	TESTL        AX, AX
	SETEQ        ascii+88(FP)
	VZEROUPPER
	RET

// END stores the position of the lowest mark of AX as the size of field I, and removes the mark.
#define END(I) \
	TZCNTQ AX, BX \
	BLSRQ  AX, AX \
	ADDL   R8, BX \
	MOVL   BX, (8*I+4)(R9)

// func divideWords(list *Field, m *uint64, n int)
TEXT ·divideWords(SB), NOSPLIT, $0-24
	MOVQ list+0(FP), DI
	MOVQ m+8(FP), SI
	MOVQ n+16(FP), CX
	XORL R8, R8
	PCALIGN $32

	// A fixed number of positions is stored for most words, because a branch for each mark is not predicted.
word:
	MOVQ    (SI), AX
	POPCNTQ AX, DX
	MOVQ    DI, R9
	LEAQ    (DI)(DX*8), DI

marks:
	END(0); END(1); END(2); END(3); END(4); END(5)
	ADDQ $48, R9
	CMPQ R9, DI
	JB   marks
	ADDL $64, R8
	ADDQ $8, SI
	DECQ CX
	JNZ  word

	// Each field begins after the end of the one before it.
	MOVQ     list+0(FP), SI
	VPCMPEQD Y0, Y0, Y0
	VPXOR    Y3, Y3, Y3
	PCALIGN  $32

fields:
	VMOVDQU  (SI), Y1
	VPSRLQ   $32, Y1, Y1
	VPSUBQ   Y0, Y1, Y2
	VPERMQ   $0x93, Y2, Y2
	VPBLENDD $3, Y3, Y2, Y4
	VMOVDQA  Y2, Y3
	VPSUBQ   Y4, Y1, Y1
	VPSLLQ   $32, Y1, Y1
	VPOR     Y4, Y1, Y1
	VMOVDQU  Y1, (SI)
	ADDQ     $32, SI
	CMPQ     SI, DI
	JB       fields
	VZEROUPPER
	RET

#define FILL(VALUE, TO) \
	MOVL         $VALUE, AX \
	VMOVD        AX, TO     \
	VPBROADCASTD TO, TO

// COLUMN sets SI to field CX of the Fields at AX, R8 to the distance of its records, and R9 and R10 to the text and its length.
#define COLUMN \
	MOVQ Fields_List(AX), SI  \
	LEAQ (SI)(CX*8), SI       \
	MOVQ Fields_Width(AX), R8 \
	SHLQ $3, R8               \
	MOVQ Fields_Text(AX), R9  \
	MOVQ (Fields_Text+8)(AX), R10

// NUMBERS prepares DIGITS and VALUE. A number must end in the text, after at least 16 bytes.
#define NUMBERS \
	COLUMN                \
	ADDQ DI, R11          \
	FILL(0x30303030, X8)  \
	FILL(0x76767676, X9)  \
	FILL(0x010a010a, X10) \
	FILL(0x00010064, X11) \
	FILL(0x00012710, X12) \
	SUBQ $16, R10         \
	JLE  done

// DIGITS sets X0 to the bytes of a field without its sign, less the character 0; R13 to -1 for a minus, else 0; and AX to
// the first two bytes. The flags of a field that is not in the text make its end too large.
#define DIGITS(MOST) \
	MOVL    Field_At(SI), AX             \
	MOVL    Field_size(SI), BX           \
	ANDL    $~const_flagQuoted, BX       \
	LEAQ    -16(AX)(BX*1), DX            \
	CMPQ    DX, R10                      \
	JAE     done                         \
	MOVBLZX (R9)(AX*1), R13              \
	XORL    $0x2d, R13                   \
	DECQ    R13                          \
	SARQ    $63, R13                     \
	SUBQ    R13, AX                      \
	LEAQ    -1(BX)(R13*1), BX            \
	CMPQ    BX, $MOST                    \
	JAE     done                         \
	MOVWLZX (R9)(AX*1), AX               \
	ANDL    $0xf0ff, AX                  \
	CMPL    AX, $0x3030                  \
	JEQ     done                         \
	VPXOR   (R9)(DX*1), X8, X0           \
	VPAND   (numberTables_last+1)(R12)(BX*1), X0, X0

// VALUE sets AX to the number whose digits are in X0.
#define VALUE \
	VPADDUSB   X9, X0, X1         \
	VPMOVMSKB  X1, AX             \
	TESTL      AX, AX             \
	JNZ        done               \
	VPMADDUBSW X10, X0, X0        \
	VPMADDWD   X11, X0, X0        \
	VPACKUSDW  X0, X0, X0         \
	VPMADDWD   X12, X0, X0        \
	VMOVQ      X0, BX             \
	MOVL       BX, AX             \
	SHRQ       $32, BX            \
	IMUL3Q     $100000000, AX, AX \
	ADDQ       BX, AX

#define STORE \
	MOVQ AX, (DI) \
	ADDQ R8, SI   \
	ADDQ $8, DI   \
	CMPQ DI, R11  \
	JB   next

// func intVectors(out []byte, f *Fields, first int, t *numberTables) int
TEXT ·intVectors(SB), NOSPLIT, $0-56
	MOVQ out_base+0(FP), DI
	MOVQ out_len+8(FP), R11
	MOVQ f+24(FP), AX
	MOVQ first+32(FP), CX
	MOVQ t+40(FP), R12
	NUMBERS
	PCALIGN $32

next:
	DIGITS(16)
	VALUE
	XORQ R13, AX
	SUBQ R13, AX
	STORE

done:
	SUBQ out_base+0(FP), DI
	SHRQ $3, DI
	MOVQ DI, ret+48(FP)
	RET

// func floatVectors(out []byte, f *Fields, first int, t *numberTables) int
TEXT ·floatVectors(SB), NOSPLIT, $0-56
	MOVQ out_base+0(FP), DI
	MOVQ out_len+8(FP), R11
	MOVQ f+24(FP), AX
	MOVQ first+32(FP), CX
	MOVQ t+40(FP), R12
	NUMBERS
	FILL(0x1e1e1e1e, X13)
	PCALIGN $32

next:
	DIGITS(15)
	CMPB       AX, $0x2e
	JEQ        done
	VPCMPEQB   X13, X0, X1
	VPMOVMSKB  X1, CX
	BTSL       $16, CX
	TZCNTL     CX, CX
	ADDL       CX, CX
	VPSHUFB    numberTables_order(R12)(CX*8), X0, X0
	VALUE
	VCVTSI2SDQ AX, X8, X0
	VDIVSD     numberTables_divisor(R12)(CX*4), X0, X0
	VMOVQ      X0, AX
	SHLQ       $63, R13
	ORQ        R13, AX
	STORE

done:
	SUBQ out_base+0(FP), DI
	SHRQ $3, DI
	MOVQ DI, ret+48(FP)
	RET

// func textVectors(data []byte, pos []uint32, f *Fields, first, least int) (n, size int)
TEXT ·textVectors(SB), NOSPLIT, $0-88
	MOVQ f+48(FP), AX
	MOVQ first+56(FP), CX
	COLUMN
	SUBQ $32, R10
	MOVQ data_base+0(FP), R12
	MOVQ data_len+8(FP), DX
	MOVQ data_cap+16(FP), R13
	SUBQ $32, R13
	MOVQ pos_base+24(FP), DI
	MOVQ pos_len+32(FP), R11
	LEAQ (DI)(R11*4), R11
	PCALIGN $32

next:
	MOVL Field_At(SI), AX
	MOVL Field_size(SI), BX
	ANDL $~const_flagQuoted, BX
	LEAQ (AX)(BX*1), CX
	CMPQ CX, R10
	JGT  done
	LEAQ 4(DX)(BX*1), CX
	CMPQ CX, R13
	JGT  done
	CMPQ BX, least+64(FP)
	JLT  done
	PREFETCHT0 512(R12)(DX*1)
	MOVL DX, (DI)
	MOVL BX, (R12)(DX*1)

copy:
	VMOVDQU (R9)(AX*1), Y0
	VMOVDQU Y0, 4(R12)(DX*1)
	ADDQ    $32, AX
	ADDQ    $32, DX
	SUBQ    $32, BX
	JGT     copy
	MOVQ    CX, DX
	ADDQ    R8, SI
	ADDQ    $4, DI
	CMPQ    DI, R11
	JB      next

done:
	SUBQ pos_base+24(FP), DI
	SHRQ $2, DI
	MOVQ DI, n+72(FP)
	MOVQ DX, size+80(FP)
	VZEROUPPER
	RET
