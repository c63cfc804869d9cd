// Tools take and return JSON, so a program that imports this module needs no second import.
@_exported public import HoldfastJSON
