extension ToolCall {
    /// The tool's name as servers accept it. Bedrock refuses a conversation in which the model has garbled one.
    var sentName: String {
        ToolSet.isName(tool) ? tool : String(tool.prefix(64).map { ToolSet.isName(String($0)) ? $0 : "_" })
    }

    /// The arguments as the text of a JSON object, in the model's own words if they are one.
    ///
    /// Servers read the calls of earlier answers again. With other arguments in one of them, most refuse the whole
    /// conversation, and the model could not correct its call.
    var sentArguments: String {
        let isObject = (try? JSONValue(text: givenArguments))?.object != nil
        return isObject ? givenArguments : JSONValue.object(["INVALID_JSON": .string(arguments)]).text
    }
}
