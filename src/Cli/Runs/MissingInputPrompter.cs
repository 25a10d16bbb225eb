using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prompts for the required inputs that the server reported as missing.</summary>
internal static class MissingInputPrompter
{
    private const string FieldPrefix = "inputs.";

    /// <summary>Returns the names of the missing inputs, or none if the request also has other errors.</summary>
    internal static IReadOnlyList<string> GetMissingInputs(CliFailureException error)
    {
        if (error.Code != ApiError.InputsInvalid || error.Problem.GetByPath("errors") is not { ValueKind: JsonValueKind.Object } errors) return [];
        var fields = errors.EnumerateObject().ToList();
        return fields.TrueForAll(f => f.Name.StartsWith(FieldPrefix, StringComparison.Ordinal)
            && ApiJsonExtensions.ToDisplayString(f.Value).StartsWith("is required", StringComparison.Ordinal))
            ? fields.ConvertAll(f => f.Name[FieldPrefix.Length..])
            : [];
    }

    /// <summary>Asks for each input in the runbook's order, and returns the answers as <c>--input</c> arguments.</summary>
    /// <param name="runbook">The runbook ID, or null if the server selects the runbook from the ticket.</param>
    internal static async Task<List<string>> AskAsync(ApiCommandContext call, string? runbook, IReadOnlyList<string> names)
    {
        List<JsonElement> declarations = runbook is null
            ? []
            : [.. (await call.Api.GetAsync("/api/v1/runbooks/" + Uri.EscapeDataString(runbook), call.CancellationToken)).GetItems("runbook.inputs")];
        List<string> arguments = [];
        foreach (var name in names.OrderBy(name => declarations.FindIndex(d => d.GetText("name") == name)))
        {
            var input = declarations.Find(d => d.GetText("name") == name);
            var answer = await TerminalPrompt.AskAsync(call.Context, FormatLabel(name, input), call.CancellationToken, text => Validate(input, text));
            arguments.Add(input.GetText("type") switch
            {
                "file" => $"{name}=@{answer}",
                "list" => $"{name}:=[{string.Join(',', SplitList(answer).Select(Quote))}]",
                "string" or "hosts" => $"{name}:={Quote(answer)}",
                _ => $"{name}={answer}",
            });
        }
        return arguments;
    }

    private static string FormatLabel(string name, JsonElement input)
    {
        var format = input.GetText("enum") is { Length: > 0 } choices ? choices : input.GetText("type") switch
        {
            "boolean" => "true or false",
            "list" => "comma-separated",
            "file" => "file path",
            "hosts" => "host names or labels",
            _ => "",
        };
        var description = input.GetText("description").Split('\n')[0].TrimEnd('.');
        return name + (description.Length > 0 ? $" ({description})" : "") + (format.Length > 0 ? $" [{format}]" : "");
    }

    // The server validates the values fully. These checks let the user correct the common mistakes without starting over.
    private static string? Validate(JsonElement input, string answer)
    {
        var choices = input.GetItems("enum").Select(ApiJsonExtensions.ToDisplayString).ToList();
        if (answer.Length == 0) return "A value is required. To cancel, press Ctrl-C.";
        if (choices.Count > 0 && !(input.GetText("type") == "list" ? SplitList(answer) : [answer]).All(choices.Contains))
            return $"Enter one of: {string.Join(", ", choices)}.";
        return input.GetText("type") switch
        {
            "integer" when !long.TryParse(answer, CultureInfo.InvariantCulture, out _) => "Enter an integer.",
            "number" when !double.TryParse(answer, NumberStyles.Float, CultureInfo.InvariantCulture, out _) => "Enter a number.",
            "boolean" when answer is not ("true" or "false") => "Enter true or false.",
            "file" when !File.Exists(answer) => $"The file {answer} does not exist.",
            _ => null,
        };
    }

    private static string[] SplitList(string text) => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
