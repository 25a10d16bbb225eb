using System.Text.RegularExpressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Wire;

// Reads text that cannot be reworded, because the audit log, a digest or a login certificate covers it.
public static partial class PhraseFallback
{
    /// <summary>The SQL form of <see cref="IsPreviewStepName"/>, for a row of <c>execution_steps</c>.</summary>
    public const string IsPreviewStepSql = $"name LIKE '{PlannedPreview.StepNamePrefix}%'";

    /// <summary>The SQL form of <see cref="StepLabeler.IsGenerated"/>, for a row of <c>execution_steps</c>.</summary>
    public const string IsGeneratedStepSql =
        $"({IsPreviewStepSql} OR (step_number = 1 AND name = '{SqlCheckStepName}' AND strpos(command_payload::text, '\\check') > 0))";

    /// <summary>Returns whether an audited edit of a source changed at most its polling interval.</summary>
    public static bool IsHarmlessSourceChange(string auditDetail) => HarmlessSourceChangeRegex().IsMatch(auditDetail);

    /// <summary>Returns the owner of the service account that edited a source, or null if the audit entry names none.</summary>
    public static string? FindSourceEditorOwner(string auditDetail) =>
        SourceEditorOwnerRegex.Match(auditDetail) is { Success: true } match ? match.Groups["owner"].Value : null;

    /// <summary>Returns whether a line of a SQL step's output counts changed rows.</summary>
    public static bool IsChangedRowCount(string line) => line.EndsWith(" changed", StringComparison.Ordinal);

    /// <summary>Returns whether the script that starts a command on a host failed to write the input files.</summary>
    public static bool IsInputFileFailure(string output) => Has(output, "input files cannot be written");

    [GeneratedRegex(@"; changed: (?:nothing|every_seconds)\z", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex HarmlessSourceChangeRegex();

    private static BoundedRegex SourceEditorOwnerRegex => field ??= new(
        @"^.*; owner: (?<owner>.+); changed: [a-z_, ]+\z", RegexOptions.CultureInvariant | RegexOptions.Singleline);
}
