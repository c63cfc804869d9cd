// Users import this module alone. These bring the core, the store and JSON along.
@_exported public import HoldfastModels
@_exported public import HoldfastRunArchive
