package import Foundation

/// The checkout that the tests were compiled from.
package enum Checkout {
    package static let root: URL = URL(filePath: #filePath).appending(path: "../../../..").standardized
}
