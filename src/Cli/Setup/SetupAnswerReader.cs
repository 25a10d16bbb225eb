using System.CommandLine;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Reads and validates one answer from an option, a file or a prompt.</summary>
internal sealed class SetupAnswerReader(CliContext context, ParseResult parsed)
{
    private const int MaxFileBytes = 1 << 20;

    private CancellationToken CancellationToken => context.CancellationToken;

    internal static CliFailureException CreateError(string message) => new(message, ExitCodes.Usage);

    internal static CliFailureException RequireForce(string message) => CliFailureException.WithCode("force_required", message, ExitCodes.Usage);

    internal static string? CheckWord(string text) =>
        text.Length is > 0 and <= 200 && EnvironmentFile.CanStore(text) && !text.Any(c => c == ',' || char.IsWhiteSpace(c))
            ? null
            : "must have 1 to 200 characters, without spaces, commas, quotes or backslashes";

    /// <param name="label">The prompt to show if the option is missing, or null not to ask.</param>
    internal async Task<string?> ReadSecretAsync(Option<string?> option, string? label)
    {
        if (parsed.GetValue(option) is { } path)
        {
            // Do not echo the value, which may be the secret itself instead of its file.
            if (path != "-" && !Path.Exists(Path.GetFullPath(path.Length == 0 ? "-" : path, context.CurrentDirectory)))
                throw CreateError($"the file of {option.Name} does not exist. Pass a file that contains the secret, or - for standard input.");
            return (await ReadFileAsync(path)).Trim() is { Length: > 0 } secret ? secret : throw CreateError($"the file of {option.Name} is empty.");
        }

        if (label is null || !TerminalPrompt.IsAvailable(context)) return null;
        var reader = await AnswerReader.OpenAsync(context);
        return (await reader!.AskAsync(label + ": ", isSecret: true)).Trim() is { Length: > 0 } answer ? answer : null;
    }

    internal Task<string> ReadFileAsync(string path) => UserTextFileReader.ReadTextAsync(context, path, MaxFileBytes, "1 MiB", CancellationToken);

    internal string? ReadOption(Option<string?> option, string? fallback, Func<string, string?> check) =>
        (parsed.GetValue(option) ?? fallback) is { } value ? Validate(option.Name, value, check) : null;

    private static string Validate(string option, string value, Func<string, string?> check) =>
        (value.Length == 0 ? "must not be empty" : check(value)) is { } problem ? throw CreateError($"{option} '{value}' {problem}.") : value;

    internal Task<string> AskAsync(Option<string?> option, string label, string? fallback, Func<string, string?> check) =>
        AskAsync(option.Name, parsed.GetValue(option), label, fallback, check);

    internal async Task<string> AskAsync(string option, string? given, string label, string? fallback, Func<string, string?> check)
    {
        if (given is not null || !TerminalPrompt.IsAvailable(context))
            return Validate(option, given ?? fallback ?? throw CreateError($"{option} is required, because there is no terminal to ask on."), check);
        var answer = await TerminalPrompt.AskAsync(context, fallback is null ? label : $"{label} [{fallback}]", CancellationToken, text =>
            (text.Length > 0 ? text : fallback) is not { } value ? "A value is required. To cancel, press Ctrl-C."
            : check(value) is { } problem ? $"The value {problem}."
            : null);
        return answer.Length > 0 ? answer : fallback!;
    }
}
