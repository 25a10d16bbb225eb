using System.Text.RegularExpressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Wire;

/// <summary>
/// The only code that reads Cavra's own sentences. It recovers facts from signed events and stored plans, which cannot be converted, and
/// shortens messages for display. Text that it does not recognize is unknown, or is shown whole. New facts need a field instead.
/// </summary>
public static partial class PhraseFallback
{
    // Stored runs contain these phrases, so they cannot be reworded.
    public const string LockWait = "waiting for locked targets: ";
    public const string RollbackFailed = "its rollback failed:";
    public const string OutputLimit = "output limit of ";
    public const string UndecidedCondition = "so the requirement applies";
    public const string RunbookReference = "runbook ";
    public const string SqlCheckStepName = "Check syntax and privileges";
    public const string CheckStillFails = "still fails after the rollback";

    private const string ExitCode = "exit code ";

    /// <summary>Runbooks cannot use the prefix, which stored plans and their digests contain.</summary>
    public static bool IsPreviewStepName(string name) => name.StartsWith(PlannedPreview.StepNamePrefix, StringComparison.Ordinal);

    /// <summary>Replaces the step number at the start of a rule's reason. Plans keep the number, because their digests contain the reason.</summary>
    public static string ReplaceStepSubject(string reason, Func<int, string> getSubject) =>
        reason.Split(' ', 3) is ["Step", var number, var rest] && int.TryParse(number, CultureInfo.InvariantCulture, out var step)
            ? $"{getSubject(step)} {rest}"
            : reason;

    /// <summary>Replaces the step numbers in a plan's reason, problem or warning with names.</summary>
    /// <param name="findStep">Returns a step's label and name, or null if people know it by its number.</param>
    public static string NameSteps(string text, Func<int, (string Label, string Name)?> findStep) => StepMentionRegex.Replace(text, match =>
    {
        var steps = match.Groups["number"].Captures.Select(number => findStep(int.Parse(number.Value, CultureInfo.InvariantCulture))).ToList();
        if (steps.Contains(null))
            return match.Value;
        var remark = match.Groups["remark"].Value;
        var names = string.Join(", ", steps.Select(step => $"“{step!.Value.Label}”").Distinct(StringComparer.Ordinal));
        return remark == $" ({steps[^1]!.Value.Name})" ? names : names + remark;
    });

    public static bool NamesLockHolder(string? decisionDetail) => Has(decisionDetail ?? "", " is locked by run ");

    public static bool IsOutputLimitNotice(string text) => Has(text, OutputLimit);

    public static bool IsWarningAboutStep(string warning, string name) => warning.StartsWith($"step '{name}'", StringComparison.Ordinal);

    /// <summary>Returns whether an entry of <c>used_by</c> is a runbook, and not a schedule or webhook.</summary>
    public static bool IsRunbookReference(string usedBy) => usedBy.StartsWith(RunbookReference, StringComparison.Ordinal);

    /// <summary>Returns whether a stored detail is the given message, optionally followed by a semicolon and more text.</summary>
    public static bool StartsWithMessage(string? detail, string message) =>
        detail == message || detail?.StartsWith(message + "; ", StringComparison.Ordinal) == true;

    /// <summary>Reads the result of a repeated check from the detail of a rollback event that lacks the field.</summary>
    public static bool? InferCheckPassed(string? detail) => detail is null ? null : !Has(detail, CheckStillFails);

    /// <summary>Returns whether a preview leaves out some content. Approvals are bound to its text, so the wording is fixed.</summary>
    public static bool OmitsContent(string preview) =>
        Has(preview, "content not shown") || Has(preview, "too large to show") || Has(preview, "a masked value changes") || Has(preview, "binary content:");

    public static bool MentionsExitCode(string detail) => Has(detail, ExitCode);

    /// <summary>Removes the exit code from the start of a failure's detail, for views that already show it.</summary>
    public static string RemoveExitCode(string detail)
    {
        if (!detail.StartsWith(ExitCode, StringComparison.Ordinal))
            return detail;
        return detail.Split(": ", 2) is [_, var rest] ? rest : "";
    }

    /// <summary>Removes the count of failed hosts and the exit code from a step's detail.</summary>
    public static string RemoveFailureCounts(string detail) => FailureCountsRegex.Replace(detail, "${host}").Trim();

    public static bool IsRollbackSummary(string runDetail) => runDetail.StartsWith("rolled back ", StringComparison.Ordinal);

    /// <summary>Removes a condition's error, which can name the values that it read, from a requirement's reason.</summary>
    public static string RemoveConditionError(string reason) =>
        reason.Split(UndecidedCondition + ": ", 2) is [var start, _] ? $"{start}{UndecidedCondition}." : reason;

    private static bool Has(string text, string phrase) => text.Contains(phrase, StringComparison.Ordinal);

    private static BoundedRegex FailureCountsRegex => field ??= new(
        @"^(failed on \d+ of \d+ hosts \([^)]*\)[^.]*\. )?((?<host>[\w.-]+: )?exit code \d+, expected 0: |([\w.-]+: )?exit code \d+, expected 0\z)?",
        RegexOptions.ExplicitCapture);

    // Keep in step with phraseFallback.ts.
    private static BoundedRegex StepMentionRegex => field ??= new(
        @"((?<=^|[.:] )Steps?|(?<=\b(for|of|to|inputs,) )step) (?<number>[0-9]{1,6})(, (?<number>[0-9]{1,6}))*\b(?<remark> \([^()]*\))?",
        RegexOptions.ExplicitCapture);
}
