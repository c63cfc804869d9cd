import HoldfastConnection
import HoldfastProcess

extension ClusterDirectoryOption {
    var path: String {
        if let dir { return dir }
        let variable = GivenVariable.text("HOLDFAST_DIR") ?? ""
        return variable.isEmpty ? ProjectDirectory.ofWorkingDirectory : variable
    }
}
