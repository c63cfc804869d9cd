/// A tool whose calls are transactions that follow their ``ToolContext/rowCheck``.
package protocol RowCountingTool: Tool {}
