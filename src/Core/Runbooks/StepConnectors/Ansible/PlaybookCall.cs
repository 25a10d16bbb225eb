using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// The parsed command of a <c>connector: ansible</c> step: playbooks in the step's folder, and the <c>ansible-playbook</c> options that do
/// not select hosts or users.
/// </summary>
public sealed partial record PlaybookCall
{
    private const string Form =
        "The command must be a playbook in the step's folder followed by ansible-playbook options, such as [site.yml, --tags, config].";
    private static readonly string[] Flags =
        ["--check", "-C", "--diff", "-D", "--force-handlers", "--flush-cache", "-v", "-vv", "-vvv", "-vvvv", "--verbose"];
    private static readonly string[] Plain = ["--tags", "-t", "--skip-tags", "--start-at-task", "--vault-id", "--vault-password-file", "--vault-pass-file"];
    private static readonly string[] OfVariables = ["--extra-vars", "-e"];
    private static readonly (string[] Options, string Instead)[] Elsewhere =
    [
        (["--inventory", "--inventory-file", "-i", "--limit", "-l"], "hosts"),
        (["--forks", "-f"], "rollout.at_once"),
        (["--become", "-b", "--become-user", "--become-method"], "become"),
        (["--user", "-u", "--private-key", "--key-file", "--ask-pass", "-k", "--ask-become-pass", "-K", "--connection", "-c"],
            "the users and credentials of the inventory hosts"),
    ];

    public ImmutableArray<string> Playbooks { get; private init; } = [];

    /// <summary>The options to pass to Ansible, excluding variables.</summary>
    public ImmutableArray<string> Options { get; private init; } = [];

    /// <summary>
    /// The extra variables, in order. Each is <c>NAME=TEXT</c>, a JSON object, or <c>@FILE</c> for a file in the step's folder.
    /// </summary>
    public ImmutableArray<string> Variables { get; private init; } = [];

    /// <summary>Whether an option specifies an Ansible Vault password.</summary>
    public bool HasVaultPassword => Options.Any(o => o.StartsWith("--vault-", StringComparison.Ordinal));

    /// <summary>Parses a playbook command. If it is invalid, returns null and sets the error message.</summary>
    public static PlaybookCall? Read(IReadOnlyList<string> words, out string? problem)
    {
        problem = null;
        var call = new PlaybookCall();
        for (var i = 0; i < words.Count && problem is null; i++)
        {
            var (option, value) = Split(words[i]);
            if (!option.StartsWith('-'))
                call = call.With(option, ref problem);
            else if (Flags.Contains(option) && value is null)
                call = call with { Options = call.Options.Add(option) };
            else if (!Plain.Contains(option) && !OfVariables.Contains(option))
                problem = Unknown(option);
            else if (value is null && i + 1 == words.Count)
                problem = $"{option} needs a value.";
            else
                call = call.With(option, value ?? words[++i]);
        }

        problem ??= call.Playbooks.IsEmpty ? Form : call.Variables.Select(VariableProblem).FirstOrDefault(p => p is not null);
        return problem is null ? call : null;
    }

    /// <summary>
    /// Returns an error message if one argument appears to set several variables, because Cavra would treat it as a single variable.
    /// Otherwise returns null.
    /// </summary>
    public static string? WrittenProblem(string variable) => variable is not ['{' or '@', ..] && Another().IsMatch(variable)
        ? $"{variable} would set a single variable to a value that contains an equals sign. Use a separate -e for each variable, or pass a JSON object."
        : null;

    private PlaybookCall With(string playbook, ref string? problem)
    {
        if (playbook.Length == 0 || playbook[0] == '/' || playbook.Split('/').Contains(".."))
            problem = $"'{playbook}' is not a playbook in the step's folder.";
        return this with { Playbooks = Playbooks.Add(playbook) };
    }

    private PlaybookCall With(string option, string value) => OfVariables.Contains(option)
        ? this with { Variables = Variables.Add(value) }
        : this with { Options = Options.Add($"{(option == "-t" ? "--tags" : option)}={value}") };

    private static (string Option, string? Value) Split(string word) =>
        word.StartsWith("--", StringComparison.Ordinal) && word.IndexOf('=', StringComparison.Ordinal) is var at and > 0
            ? (word[..at], word[(at + 1)..])
            : (word, null);

    private static string Unknown(string option) =>
        Array.Find(Elsewhere, e => e.Options.Contains(option)) is { Instead: { } instead }
            ? $"{option} is not allowed in the command. Use {instead} instead."
            : $"{option} is not a supported option. Supported options: "
                + $"{string.Join(", ", Plain.Concat(OfVariables).Concat(Flags).Where(o => o.StartsWith("--", StringComparison.Ordinal)))}.";

    private static string? VariableProblem(string text) => text switch
    {
        ['@', '/', ..] when !text.StartsWith("@/run/cavra/", StringComparison.Ordinal) => $"{text} is not a file in the step's folder.",
        ['@', ..] => null,
        ['{', ..] => PlaybookVariables.JsonProblem(text),
        _ => Named().IsMatch(text) ? null : $"'{text}' must be NAME=TEXT, a JSON object or @FILE.",
    };

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_]*=", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Named();

    [GeneratedRegex("[ \t][A-Za-z_][A-Za-z0-9_]*=", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Another();
}
