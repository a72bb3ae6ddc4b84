"""Runs the same jobs with a release and a newer program, and reports what differs. test/regression starts it."""
