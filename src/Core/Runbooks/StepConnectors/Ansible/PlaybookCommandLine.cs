using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// The parsed command of a <c>connector: ansible</c> step: playbooks in the step's folder, and the <c>ansible-playbook</c> options that do
/// not select hosts or users.
/// </summary>
public sealed record PlaybookCommandLine
{
    private const string UsageMessage =
        "The command must start with the name of a playbook in the step's folder, followed by any ansible-playbook options. Example: [site.yml, --tags, config].";
    private static readonly string[] FlagOptions =
        ["--check", "-C", "--diff", "-D", "--force-handlers", "--flush-cache", "-v", "-vv", "-vvv", "-vvvv", "--verbose"];
    private static readonly string[] ValueOptions = ["--tags", "-t", "--skip-tags", "--start-at-task", "--vault-id", "--vault-password-file",
        "--vault-pass-file"];
    private static readonly string[] VariableOptions = ["--extra-vars", "-e"];
    private static readonly string[] InventoryOptions = ["--inventory", "--inventory-file", "-i"];
    private static readonly (string[] Options, string Instead)[] DisallowedOptions =
    [
        (["--limit", "-l"], "hosts"),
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

    /// <summary>The inventories in the step's folder that provide groups and variables. They never select the hosts to run on.</summary>
    public ImmutableArray<string> Inventories { get; private init; } = [];

    /// <summary>Whether an option specifies an Ansible Vault password.</summary>
    public bool HasVaultPassword => Options.Any(o => o.StartsWith("--vault-", StringComparison.Ordinal));

    /// <summary>Parses a playbook command. If it is invalid, returns null and sets the error message.</summary>
    public static PlaybookCommandLine? Parse(IReadOnlyList<string> arguments, out string? problem)
    {
        problem = null;
        var call = new PlaybookCommandLine();
        for (var i = 0; i < arguments.Count && problem is null; i++)
        {
            var (option, value) = SplitOption(arguments[i]);
            if (!option.StartsWith('-'))
                call = call.WithPlaybook(option, ref problem);
            else if (FlagOptions.Contains(option) && value is null)
                call = call with { Options = call.Options.Add(option) };
            else if (!ValueOptions.Contains(option) && !VariableOptions.Contains(option) && !InventoryOptions.Contains(option))
                problem = FormatUnsupportedOptionError(option);
            else if (value is null && i + 1 == arguments.Count)
                problem = $"{option} needs a value.";
            else
                call = call.WithOption(option, value ?? arguments[++i]);
        }

        problem ??= call.Playbooks.IsEmpty ? UsageMessage : call.Variables.Select(ValidateVariable).FirstOrDefault(p => p is not null);
        problem ??= call.Inventories.Where(path => !IsInFolder(path) || path.Contains(',', StringComparison.Ordinal))
            .Select(path => $"'{path}' is not an inventory in the step's folder. To select hosts, use the hosts field.").FirstOrDefault();
        return problem is null ? call : null;
    }

    /// <summary>Returns whether any of the commands names an inventory. The commands may contain templates.</summary>
    internal static bool HasInventoryOption(params StepCommand?[] commands) =>
        commands.Any(command => command is { Shell: false } && command.Argv.Any(word => InventoryOptions.Contains(SplitOption(word).Option)));

    /// <summary>
    /// Returns an error message if one argument appears to set several variables, because Cavra would treat it as a single variable.
    /// Otherwise returns null.
    /// </summary>
    public static string? CheckForMultipleAssignments(string variable) =>
        variable is not ['{' or '@', ..] && SecondAssignmentRegex.IsMatch(variable)
            ? $"{variable} looks like several variables, but Cavra would treat it as one. Use a separate -e for each variable, or pass a JSON object."
            : null;

    private PlaybookCommandLine WithPlaybook(string playbook, ref string? problem)
    {
        if (!IsInFolder(playbook))
            problem = $"'{playbook}' is not a playbook in the step's folder.";
        return this with { Playbooks = Playbooks.Add(playbook) };
    }

    private static bool IsInFolder(string path) => path.Length > 0 && path[0] != '/' && !path.Split('/').Contains("..");

    private PlaybookCommandLine WithOption(string option, string value) =>
        VariableOptions.Contains(option) ? this with { Variables = Variables.Add(value) }
        : InventoryOptions.Contains(option) ? this with { Inventories = Inventories.Add(value) }
        : this with { Options = Options.Add($"{(option == "-t" ? "--tags" : option)}={value}") };

    private static (string Option, string? Value) SplitOption(string argument) =>
        argument.StartsWith("--", StringComparison.Ordinal) && argument.IndexOf('=', StringComparison.Ordinal) is var equalsIndex and > 0
            ? (argument[..equalsIndex], argument[(equalsIndex + 1)..])
            : (argument, null);

    private static string FormatUnsupportedOptionError(string option) =>
        Array.Find(DisallowedOptions, e => e.Options.Contains(option)) is { Instead: { } instead }
            ? $"{option} is not allowed in the command. Use {instead} instead."
            : $"{option} is not a supported option. Supported options: "
                + string.Join(", ", ValueOptions.Concat(VariableOptions).Concat(InventoryOptions).Concat(FlagOptions)
                    .Where(o => o.StartsWith("--", StringComparison.Ordinal))) + ".";

    private static string? ValidateVariable(string text) => text switch
    {
        ['@', '/', ..] when !text.StartsWith("@/run/cavra/", StringComparison.Ordinal) => $"{text} is not a file in the step's folder.",
        ['@', ..] => null,
        ['{', ..] => AnsibleVariableFormatter.ValidateJson(text),
        _ => AssignmentRegex.IsMatch(text) ? null : $"'{text}' must be NAME=TEXT, a JSON object or @FILE.",
    };

    private static BoundedRegex AssignmentRegex => field ??= new("^[A-Za-z_][A-Za-z0-9_]*=");

    private static BoundedRegex SecondAssignmentRegex => field ??= new("[ \t][A-Za-z_][A-Za-z0-9_]*=");
}
