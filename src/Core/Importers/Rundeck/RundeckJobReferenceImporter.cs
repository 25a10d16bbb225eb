using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts a Rundeck step that runs another job to a step that uses the runbook imported from that job.</summary>
internal static partial class RundeckJobReferenceImporter
{
    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
    {
        "name", "group", "project", "uuid", "useName", "args", "arg", "childNodes", "enabled", "ignoreNotifications", "importOptions", "nodeStep",
    };

    /// <summary>Returns the step for a job reference. The options passed to the job become the step's <c>with</c> values.</summary>
    internal static DraftStep CreateStep(RawMap job, string stepName, RundeckOptionImporter options, RunbookDraft draft)
    {
        var id = ImportedRunbook.CreateIdFromTitle(job.GetText("name") ?? "");
        var draftStep = new DraftStep(job.Line, stepName) { UsedRunbookId = id };
        var words = SplitArguments(job.GetText("args") ?? (job["arg"] as RawMap)?.GetText("line") ?? "");
        for (var i = 0; i < words.Count; i++)
        {
            var value = i + 1 < words.Count && !OptionNameRegex().IsMatch(words[i + 1]) ? words[i + 1] : null;
            if (OptionNameRegex().Match(words[i]) is not { Success: true } option || value is null)
            {
                draft.AddOpenPoint(job.Line, $"{words[i]} for {id}", "pass the argument under 'with' as an input name and value");
                continue;
            }

            i++;
            if (TranslateArgumentValue(value, options, out var unknown) is { } translated)
                draftStep.InputValues[DraftInput.SanitizeName(option.Groups["name"].Value)] = translated;
            else draft.AddOpenPoint(job.Line, $"{option.Value} {value} for {id}: {unknown!.Description}", unknown.Workaround);
        }

        if (job.IsFieldTruthy("importOptions"))
            draft.AddOpenPoint(job.Line, $"importOptions for {id}", "pass each option of that job under 'with', such as mode: \"{{inputs.mode}}\"");
        if (job.IsFieldTruthy("nodeStep"))
            draft.AddOpenPoint(job.Line, $"nodeStep for {id}",
                "the referenced runbook selects its own hosts; to override them, pass an input of type 'hosts'");
        foreach (var field in job.Fields.Where(f => !KnownFields.Contains(f.Name)))
            draft.AddOpenPoint(field.Line, $"{field.Name} for {id}", "the steps of another runbook cannot be overridden; edit that runbook instead");
        return draftStep;
    }

    private static string? TranslateArgumentValue(string text, RundeckOptionImporter options, out UnknownReference? unknown)
    {
        UnknownReference? firstUnknown = null;
        var translated = RundeckOptionImporter.ReferenceRegex.Replace(text, match =>
        {
            var reference = options.ResolveReference(match);
            if (reference is InputReference input)
                return $"{{{{inputs.{input.Name}}}}}";
            firstUnknown ??= reference as UnknownReference
                ?? new("a secret", "reference the credential in that runbook's steps, because secrets are not passed between runbooks");
            return "";
        });
        unknown = firstUnknown;
        return firstUnknown is null ? translated : null;
    }

    /// <summary>Splits a line into words using shell quoting rules, without any expansion.</summary>
    private static List<string> SplitArguments(string line)
    {
        var words = new List<string>();
        foreach (Match word in ShellWordRegex.Matches(line))
        {
            var text = new StringBuilder();
            foreach (Capture part in word.Groups["part"].Captures)
                text.Append(part.ValueSpan is ['"' or '\'', .. var quoted, _] ? quoted : part.ValueSpan);
            words.Add(text.ToString());
        }

        return words;
    }

    private static BoundedRegex ShellWordRegex => field ??= new(
        "(?<part>\"[^\"]*\"|'[^']*'|[^\\s\"']+|[\"'])+", RegexOptions.ExplicitCapture, limitMs: 30_000);

    [GeneratedRegex(@"\A-(?<name>[A-Za-z_][\w.-]*)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex OptionNameRegex();
}
