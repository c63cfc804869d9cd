/// How this program was compiled. `make demo` and `pip install .` leave optimisation out, because it takes long.
package enum BuildMode {
    #if DEBUG
        package static let isOptimised: Bool = false
    #else
        package static let isOptimised: Bool = true
    #endif

    package static let unoptimisedNote: String = """
        This program was built without optimisation, so it is several times slower.
        For production and for benchmarks, build it with 'make package' or 'make install'.
        """
}
