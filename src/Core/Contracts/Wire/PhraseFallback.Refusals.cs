using System.Text.RegularExpressions;
using static Cavra.Actors.Wire.ApiError;

namespace Cavra.Actors.Wire;

public static partial class PhraseFallback
{
    private const string AnyEnvironment = "(dev|staging|prod)";
    private const string InputPrefix = "inputs.";

    /// <summary>Message patterns for servers that send no cause. The first match is used.</summary>
    private static readonly (string Kind, ApiError[] Codes, string Pattern)[] CausePatterns =
    [
        (CauseKinds.WrongEnvironment, [HostsInvalid, KubeClusterInvalid, DatabaseInvalid], $@"(?<name>\S+) belongs to (?<in>{AnyEnvironment})"),
        (CauseKinds.UnknownTarget, [HostsInvalid], @"Host (?<name>\S+) is not in the inventory\.( Did you mean '?(?<meant>[\w.-]+)'?\?)?"),
        (CauseKinds.EnvironmentChoice, [EnvironmentNotAllowed, EnvironmentProfileNotDerivable], $@"(run in |\()((?<in>{AnyEnvironment})(, )?)+"),
        (CauseKinds.EnvironmentChoice, [ValidationFailed], $@"several environments \(((?<in>{AnyEnvironment})(, )?)+"),
        (CauseKinds.MissingCredentialValue, [CredentialScope], $"No (?<in>{AnyEnvironment}) value"),
        (CauseKinds.PersonalInvestigation, [Forbidden], "can run commands in auto:"),
        (CauseKinds.NoOpenInvestigation, [ValidationFailed], "no investigation of this ticket is open"),
        (CauseKinds.DevelopmentInstance, [NotFound], "development instance has no identity provider"),
        (CauseKinds.TokenExpired, [Unauthorized], "The token was rejected: (?<reason>.*shows that it expired.*)"),
        (CauseKinds.TokenRejected, [Unauthorized], "The token was rejected: (?<reason>.*)"),
        (CauseKinds.DenyRule, [PolicyDenied], "See rule "),
        (CauseKinds.UndeclaredDestination, [PolicyDenied], "to the step's `network`"),
        (CauseKinds.SudoOnWorker, [PolicyDenied], "allow-list of (?<profile>[a-z]+-[a-z]+). Steps on the worker run as"),
        (CauseKinds.UnlistedProgram, [PolicyDenied], "allow-list of (?<profile>[a-z]+-[a-z]+)"),
    ];

    /// <summary>The prefixes of server advice that the CLI replaces with a command.</summary>
    private static readonly string[] ReplacedAdvice =
    [
        "To allow it", "To allow this command", "That allows every use", "To set one, run", "To hide the runbook", "Select one with", "Reload ",
        "Omit If-Match", "To request normal approval", "Set 'rollback'", "Specify one with", "See the 'problems' field",
        "If it is the same runbook, apply",
    ];

    /// <summary>The step fields that policy messages mention, and the options of <c>cavra do</c> that set them.</summary>
    private static readonly (string Field, string Option)[] StepFields =
    [
        ("'rollback: auto'", "--rollback auto"), ("set 'irreversible: true'", "pass --no-rollback REASON"),
        ("set irreversible: true", "pass --no-rollback REASON"), ("Set become: USER on the step", "Pass --become USER"), ("set become: root", "pass --become root"),
    ];

    /// <summary>Finds the cause of a refusal that has no <c>cause</c> field.</summary>
    /// <param name="errors">The error of each invalid field.</param>
    public static RefusalCause InferCause(string code, string message, IReadOnlyDictionary<string, string> errors)
    {
        var unknown = errors.Where(error => error.Value.StartsWith("is not a known field", StringComparison.Ordinal)).ToList();
        if (unknown.Count > 0)
            return new(CauseKinds.UnknownFields) { Names = [.. unknown.Select(error => error.Key)] };
        if (code == InputsInvalid && errors.Count > 0 && errors.All(IsMissingInput))
            return new(CauseKinds.MissingInputs) { Names = [.. errors.Keys.Select(field => field[InputPrefix.Length..])] };
        foreach (var (kind, _, pattern) in CausePatterns.Where(entry => IsAnyOf(code, entry.Codes)))
        {
            var match = BoundedRegex.For(pattern, RegexOptions.ExplicitCapture).Match(message);
            if (match.Success)
                return ReadCause(kind, match);
        }

        return new(CauseKinds.Unknown);
    }

    /// <summary>Rewrites advice about a step's fields for a user of <c>cavra do</c>.</summary>
    public static string ReplaceStepFields(string message) =>
        StepFields.Aggregate(message, (text, pair) => text.Replace(pair.Field, pair.Option, StringComparison.Ordinal));

    public static string RemoveErrorsHint(string message) => message.Replace(" See the 'errors' field for details.", "", StringComparison.Ordinal);

    /// <summary>Returns whether a message already states a field's error, as in "The input path is required."</summary>
    public static bool StatesFieldError(string message, string field, string error)
    {
        if (field.Split('.') is ["steps", var step, _] && Has(message, $"Step {step}: {error}"))
            return true;
        var name = field[(field.IndexOf('.', StringComparison.Ordinal) + 1)..];
        return Has(message, $"{name}: {error}") || Has(message, $"{name} {error}");
    }

    /// <summary>Removes the advice that the CLI gives as a command instead.</summary>
    public static string RemoveAdvice(string message) => string.Join('\n', message.Split('\n').Select(line => string.Join(' ', SentenceBreakRegex()
        .Split(line).Where(sentence => !IsReplacedAdvice(sentence)))));

    // No command changes a setting of the server, so advice that names one stays.
    private static bool IsReplacedAdvice(string sentence) => !sentence.Contains("CAVRA_", StringComparison.Ordinal)
        && Array.Exists(ReplacedAdvice, start => sentence.StartsWith(start, StringComparison.Ordinal));

    private static bool IsMissingInput(KeyValuePair<string, string> error) =>
        error.Key.StartsWith(InputPrefix, StringComparison.Ordinal) && error.Value.StartsWith("is required", StringComparison.Ordinal);

    private static RefusalCause ReadCause(string kind, Match match)
    {
        ImmutableArray<string> Read(string group) => [.. match.Groups[group].Captures.Select(capture => capture.Value)];
        return new(kind)
        {
            Names = Read("name"),
            Environments = Read("in"),
            Suggestion = Read("meant").FirstOrDefault(),
            Profile = Read("profile").FirstOrDefault(),
            Reason = Read("reason").FirstOrDefault(),
        };
    }

    [GeneratedRegex(@"(?<=[.?]) (?=[A-Z])", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SentenceBreakRegex();
}
