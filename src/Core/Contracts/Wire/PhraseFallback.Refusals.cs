using System.Text.RegularExpressions;

namespace Cavra.Actors.Wire;

public static partial class PhraseFallback
{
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

    [GeneratedRegex(@"(?<=[.?]) (?=[A-Z])", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SentenceBreakRegex();
}
