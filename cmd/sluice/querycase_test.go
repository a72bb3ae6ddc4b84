package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestAQueryNeverTakesAColumnForOneInAnotherCase(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.write("x.jsonl", `{"id":1,"t":7,"T":1700,"k":{"T":5}}`+"\n")
		s.write("x.csv", "id,t,T\n1,7,1700\n")
		s.write("l.csv", "T,name\n7,a\n")
		s.must("convert x.jsonl x.parquet")
		const renames = "--select '*, t as t_0, T as T_1'"
		for _, file := range []string{"x.jsonl", "x.csv", "x.parquet"} {
			rest := "--input x=" + file + flags
			for _, sql := range []string{"select T from x", "select x.T from x", "select id from x where T > 100", "from x",
				"select * exclude (T) from x", "select T_1 from x", "select sum(T) as T from (from x)",
				"select x.id from x join x y using (T)"} {
				s.refused(`query "`+sql+`" `+rest, exitUsage, `the columns "t" and "T"`, renames)
			}
			s.wantAnswer("select id from x", rest, "1")
			s.wantAnswer("select count(*) from x", rest, "1")
			s.wantAnswer("select t from x where id = 1 and 'T' = 'T'", rest, "7")
			s.wantAnswer("select T.t from x T", rest, "7")
			s.wantAnswer("select name from x join l y on x.t = y.T", rest+" --input l=l.csv", "a")
			s.refused(`query "select name from x y join l on y.T = l.T" --input l=l.csv `+rest, exitUsage, renames)
			s.wantAnswer("select id as T from x order by T", rest, "1")
			s.must("repartition " + file + " --out renamed --mode overwrite " + renames)
			s.wantAnswer("select t_0, T_1 from x", "--input x=renamed"+flags, "7,1700")
		}
		s.wantAnswer("select t, k.T, k['T'] from x", "--input x=x.parquet"+flags, "7,5,5")
		s.refused(`query "select T from x" --input x=x.parquet --out o --new --settle 0s`+flags, exitUsage, renames)
	})
}

func TestAQueryNeverTakesAFieldForOneInAnotherCase(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.write("x.jsonl", `{"id":1,"T":3,"k":{"t":7,"T":1700},"l":[{"v":1,"V":2,"v_1":3}]}`+"\n")
		s.must("convert x.jsonl x.parquet")
		for _, file := range []string{"x.jsonl", "x.parquet"} {
			rest := "--input x=" + file + flags
			for _, sql := range []string{"select k.T from x", "select k['T'] from x", "select (k).T from x", "select k.t_1 from x",
				"select struct_extract(k, 'T') from x", "select y.T from (select unnest(k) from x) y",
				"select k->>'T' from x", "select k->'T' from x", "select json_extract(k, '$.T') from x"} {
				s.refused(`query "`+sql+`" `+rest, exitUsage, "write t for the first, and T_1 for the second")
			}
			s.refused(`query "select l[1].V from x" `+rest, exitUsage, "and V_1 for the second")
			s.refused(`query "select l[1].v_1 from x" `+rest, exitUsage, "cannot tell apart")
			s.wantAnswer("select T, k.t, k.T_1 from x", rest, "3,7,1700")
			s.wantAnswer("select k->>'t' a, k->>'T_1' b from x", rest, "7,1700")
			s.wantAnswer("select l[1].v, l[1].V_1, l[1].v_1_1 from x", rest, "1,2,3")
		}
	})
}

func TestFieldsInAnotherCaseKeepTheirPlacesInAnAppend(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.write("1.jsonl", `{"id":1,"k":{"t":1,"T":10}}`+"\n")
		s.write("2.jsonl", `{"id":2,"k":{"T":20,"t":2}}`+"\n")
		s.write("3.jsonl", `{"id":3,"k":{"t":3,"T":30}}`+"\n")
		for out, mode := range map[string]string{"a": "append", "d": "append --format delta", "u": "upsert --unique-by id"} {
			rest := " --out " + out + " --mode " + mode + flags
			s.wantSaid(s.must("query 'from x' --input x=1.jsonl"+rest), "the second one is called T_1", true)
			s.refused("query 'from x' --input x=2.jsonl"+rest, exitUsage, "with t_1 as t, and T as T_1")
			s.must(`query "select id, {'t': k.t_1, 'T_1': k.T} as k from x" --input x=2.jsonl` + rest)
			s.must("query 'from x' --input x=3.jsonl" + rest)
			s.wantAnswer("select k.t, k.T_1 from o order by id", "--input o="+out, "1,10", "2,20", "3,30")
		}
		s.must("repartition 1.jsonl --out both")
		s.refused("query 'from x' --input x=3.jsonl --out both --mode append --merge-schema"+flags, exitUsage, "without a query")
		s.must("repartition 3.jsonl --out both --mode append")
		s.must("query 'select k.* from x' --input x=1.jsonl --out flat" + flags)
		s.refused("query 'select k.* from x' --input x=2.jsonl --out flat --mode append"+flags, exitUsage, "with t_1 as t")
	})
}

func TestAQueryRefusesAThirdSpelling(t *testing.T) {
	testpart.Only(t, "e2e")
	inEachTask(t, func(s *scene, flags string) {
		s.write("both.csv", "userId,userID\na,b\n")
		s.write("one.csv", "userId,n\na,1\n")
		s.refused("query 'select userid from x' --input x=both.csv"+flags, exitUsage, "cannot tell apart")
		s.wantAnswer("select userId from x", "--input x=both.csv"+flags, "a")
		s.wantAnswer("select USERID from x", "--input x=one.csv"+flags, "a")
	})
}
