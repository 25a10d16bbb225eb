using System.CommandLine;
using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Refusals;

/// <summary>What to do after a refusal.</summary>
/// <param name="Purpose">The words that introduce the command, without a colon.</param>
/// <param name="Command">A quoted command line. A word in capitals stands for a value that only the user knows.</param>
internal sealed record NextStep(string Purpose, string Command);

/// <summary>A command line that was refused. Builds the commands to run next, for the same server.</summary>
/// <param name="problem">The API's error response, or a problem from a preview.</param>
internal sealed class RefusedCommand(ApiCommandContext call, Problem? problem)
{
    private static readonly string[] ConnectionOptionNames = ["--context", "--api", "--token", "--as"];

    /// <summary>The command's names, such as <c>run start</c>.</summary>
    internal string Path { get; } = CommandPaths.GetPath(call.Parsed.CommandResult);

    internal Problem Problem { get; } = problem ?? Problem.Empty;

    internal Wire.RefusalCause Cause => field ??= Problem.ReadCause();

    /// <summary>The required option that the command line lacks, if any.</summary>
    internal string? MissingOption { get; init; }

    /// <summary>Whether the refusal created a proposal that the caller, a sole owner, can accept.</summary>
    internal bool CanAcceptAlone { get; init; }

    /// <summary>The preview that reported the problem, if there is one.</summary>
    internal PreviewSheet Preview { get; init; } = PreviewSheet.Empty;

    /// <summary>The runbook file that the problem is about, if there is one.</summary>
    internal string? File { get; init; }

    internal bool IsDevelopment => call.Api.Target.IsDevelopment;

    internal ApiConnectionSettings Target => call.Api.Target;

    /// <summary>The values of the command's arguments, as typed.</summary>
    internal List<string> Arguments => [.. Command.Arguments.SelectMany(a => call.Parsed.GetResult(a)?.Tokens ?? []).Select(token => token.Value)];

    /// <summary>The run that the command is about, or null.</summary>
    internal string? Run => call.RunIds.Values.Select(id => id.ToString(CultureInfo.InvariantCulture)).FirstOrDefault();

    /// <summary>The runbook that the command is about, or null.</summary>
    internal string? Runbook => NullIfEmpty(Problem.RunbookId) ?? NullIfEmpty(Preview.RunbookId)
        ?? GetValue("--runbook") ?? GetValue("--use") ?? GetValue("--for")
        ?? (Command.Arguments is [{ Name: "RUNBOOK" }, ..] ? Arguments.FirstOrDefault() : null);

    private Command Command => call.Parsed.CommandResult.Command;

    private List<(string Name, string Typed, string? Value)> Options =>
    [
        .. call.Parsed.CommandResult.Children.OfType<OptionResult>().Where(option => !option.Implicit).SelectMany(option =>
            option.Tokens.Select(string? (token) => token.Value).DefaultIfEmpty()
                .Select(value => (option.Option.Name, option.IdentifierToken?.Value ?? option.Option.Name, value))),
    ];

    internal static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    internal Option? FindOption(string name) => Command.Options.FirstOrDefault(o => o.Name == name || o.Aliases.Contains(name));

    internal string? GetValue(string option) => Options.Find(o => o.Name == option).Value;

    internal bool HasValue(string value) => Arguments.Contains(value) || Options.Exists(o => o.Value == value);

    /// <summary>Returns the given options as they were typed, with their values.</summary>
    internal IEnumerable<string> CopyOptions(params string[] names) => Options.Where(o => names.Contains(o.Name)).SelectMany(ToWords);

    /// <summary>Suggests another command.</summary>
    internal NextStep Suggest(string purpose, string path, params IEnumerable<string> words) =>
        new(purpose, Format(path, [.. words, .. CopyOptions(ConnectionOptionNames)]));

    /// <summary>Suggests a command that needs the admin role.</summary>
    internal NextStep SuggestToAdmin(string purpose, string path, params IEnumerable<string> words) => IsDevelopment && GetValue("--as") is not null
        ? new(purpose, Format(path, [.. words, .. CopyOptions("--api"), "--as", "admin"]))
        : Suggest(purpose, path, words);

    /// <summary>Suggests a command that takes no connection options.</summary>
    internal NextStep SuggestLocal(string purpose, string path, params IEnumerable<string> words) => new(purpose, Format(path, [.. words]));

    /// <summary>Suggests the same command with other options.</summary>
    /// <param name="without">The options to remove, by their full names.</param>
    internal NextStep Retry(string purpose, string[]? with = null, string[]? without = null) =>
        new(purpose, Format(Path, Join(Arguments, [.. Options.Where(o => without?.Contains(o.Name) != true).SelectMany(ToWords), .. with ?? []])));

    /// <summary>Suggests the same command with a misspelled value corrected. Returns null if the user did not type that value.</summary>
    internal NextStep? Correct(string typed, string meant)
    {
        // The item may already be gone, and the similar name then belongs to one that must stay.
        if (Command.Name is "remove" or "archive") return null;
        var words = Join(Arguments, [.. Options.SelectMany(ToWords)]);
        var index = words.IndexOf(typed);
        if (index < 0) return null;
        words[index] = meant;
        return new($"To use {meant}", Format(Path, words));
    }

    private static IEnumerable<string> ToWords((string Name, string Typed, string? Value) option) => option switch
    {
        { Value: null } => [option.Typed],
        { Name: "--input" or "--value" or "--set" } when option.Value.Split('=', 2) is [var name, not ['@', ..]]
            && SecretInputDetector.IsSecretLikeName(name.TrimEnd(':')) => [option.Typed, name + "=VALUE"],
        _ => [option.Typed, option.Value],
    };

    private List<string> Join(List<string> arguments, List<string> options) =>
        arguments.Count > 0 && (Path == "do" || arguments.Exists(a => a is ['-', _, ..])) ? [.. options, "--", .. arguments] : [.. arguments, .. options];

    // Error output often ends up in logs, so a repeated command line must not reveal a secret.
    private string Format(string path, List<string> words)
    {
        var token = GetValue("--token");
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        var safe = redactor.MaskArguments(words).Select((word, index) => words[index] == token ? "TOKEN" : word);
        return string.Join(' ', safe.Select(ShellQuoting.Quote).Prepend(path).Prepend(ShellQuoting.Quote(call.Context.CommandName)));
    }
}
