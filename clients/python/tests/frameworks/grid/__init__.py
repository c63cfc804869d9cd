"""Each option and operation of a run meets each kind of run, and each rule of a call each way to call a function."""
