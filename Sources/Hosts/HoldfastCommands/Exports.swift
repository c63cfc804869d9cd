// Every command writes to a terminal.
@_exported public import HoldfastTerminal
