using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prompts for the required inputs that the server reported as missing.</summary>
internal static class MissingInputPrompter
{
    /// <summary>Returns the names of the missing inputs, or none if the request also has other errors.</summary>
    internal static IReadOnlyList<string> GetMissingInputs(CliFailureException error) =>
        error.Details.ReadCause() is { Kind: CauseKinds.MissingInputs } cause ? cause.Names : [];

    /// <summary>Asks for each input in the runbook's order, and returns the answers as <c>--input</c> arguments.</summary>
    /// <param name="runbook">The runbook ID, or null if the server selects the runbook from the ticket.</param>
    internal static async Task<List<string>> AskAsync(ApiCommandContext call, string? runbook, IReadOnlyList<string> names)
    {
        var declarations = runbook is null ? [] : await InputArgumentParser.GetDeclarationsAsync(call, runbook);
        var secrets = runbook is null
            ? [.. names.Where(SecretInputDetector.IsSecretLikeName)]
            : await SecretInputOptions.ListSecretInputsAsync(call, runbook);
        List<string> arguments = [];
        foreach (var name in names.OrderBy(name => declarations.FindIndex(d => d.Name == name)))
        {
            if (secrets.Contains(name))
            {
                arguments.Add($"{name}:={Quote(SecretInputOptions.RequireValue(name, await SecretValueReader.AskAsync(call, name)))}");
                continue;
            }

            var input = declarations.Find(d => d.Name == name) ?? InputDeclaration.Empty;
            var answer = await TerminalPrompt.AskAsync(call.Context, FormatLabel(name, input), call.CancellationToken, text => Validate(input, text));
            arguments.Add(input.Type switch
            {
                "file" => $"{name}=@{answer}",
                "list" => $"{name}:=[{string.Join(',', SplitList(answer).Select(Quote))}]",
                "string" or "hosts" => $"{name}:={Quote(answer)}",
                _ => $"{name}={answer}",
            });
        }
        return arguments;
    }

    private static string FormatLabel(string name, InputDeclaration input)
    {
        var format = input.Enum.ToText() is { Length: > 0 } choices ? choices : input.Type switch
        {
            "boolean" => "true or false",
            "list" => "comma-separated",
            "file" => "file path",
            "hosts" => "host names or labels",
            _ => "",
        };
        var description = input.Description.Split('\n')[0].TrimEnd('.');
        return name + (description.Length > 0 ? $" ({description})" : "") + (format.Length > 0 ? $" [{format}]" : "");
    }

    // The server validates the values fully. These checks let the user correct the common mistakes without starting over.
    private static string? Validate(InputDeclaration input, string answer)
    {
        var choices = input.Enum;
        if (answer.Length == 0) return "A value is required. To cancel, press Ctrl-C.";
        if (choices.Count > 0 && !(input.Type == "list" ? SplitList(answer) : [answer]).All(choices.Contains))
            return $"Enter one of: {string.Join(", ", choices)}.";
        return input.Type switch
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
