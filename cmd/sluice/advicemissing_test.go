package main

const (
	paidOnly      = ` --where "status = 'paid'"`
	lacksStatus   = `lacks the column "status" of the condition`
	renamedOrders = "id,order status,day\n3,paid,1\n4,open,1\n"
)

// paidOrders writes the file landing/1.csv, and loads its paid order with some options.
func (s *scene) paidOrders(options string) (line string) {
	s.write("landing/1.csv", "id,status,day\n1,paid,1\n2,open,1\n")
	line = "repartition landing --out mart" + paidOnly + " " + options
	s.must(line)
	return line
}

var _ = addAdvice(
	advice{"a renamed column of the condition", lacksStatus, func(s *scene) {
		s.paidOrders("")
		s.write("2.csv", renamedOrders)
		m := s.told("repartition 2.csv --out mart --mode append --merge-schema" + paidOnly)
		m.wantAbsent("with --merge-schema")
		m.again("--select")
		s.wantCSV("mart", "1,paid,1", "3,paid,1")
	}},
	advice{"a renamed column of the condition, with --new", lacksStatus, func(s *scene) {
		line := s.paidOrders("--new --settle 0")
		s.write("landing/2.csv", renamedOrders)
		s.write("landing/3.csv", "id,Status,day\n5,paid,1\n")
		m := s.told(line)
		s.wantCSV("mart", "1,paid,1", "5,paid,1")
		m.again("--select")
		s.wantCSV("mart", "1,paid,1", "3,paid,1", "5,paid,1")
	}},
	advice{"a renamed column of the condition, in files that arrive together", lacksStatus, func(s *scene) {
		s.parquet("1.parquet", "SELECT 1 id, 'paid' status")
		s.parquet("2.parquet", "SELECT 2 id, 'paid' state")
		const job = "repartition 1.parquet 2.parquet --out mart --merge-schema --mode upsert --unique-by id"
		s.told(job + paidOnly).again("--select")
		s.wantCSV("mart", "1,paid", "2,paid")
	}},
	advice{"a dropped column of the condition", lacksStatus, func(s *scene) {
		s.paidOrders("--format delta")
		s.write("2.csv", "id,day\n3,1\n")
		m := s.told("repartition 2.csv --out mart --mode append --where 'status is null'")
		m.again("--type")
		m.again("--merge-schema")
		s.wantCSV("mart", "1,paid,1", "3,,1", "3,,1")
	}},
	advice{"a dropped column of the condition of a job that replaces a day", lacksStatus, func(s *scene) {
		s.paidOrders("--partition-by day")
		s.write("2.csv", "id,day\n3,1\n")
		m := s.told("repartition 2.csv --out mart --mode overwrite --replace-where day=1 --merge-schema " +
			"--where 'status is null'")
		m.wantAbsent("with --merge-schema")
		s.wantCSV("mart", "1,paid,1")
		m.again("--type")
		s.wantCSV("mart", "3,,1")
	}},
	advice{"a renamed column of the key", `lacks the column "id" of the key`, func(s *scene) {
		s.paidOrders("")
		s.write("2.csv", "order_id,status,day\n1,refunded,1\n")
		m := s.told("repartition 2.csv --out mart --mode upsert --unique-by id --merge-schema")
		m.wantAbsent("--type")
		m.again("--select")
		s.wantCSV("mart", "1,refunded,1")
	}},
)
