using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts a Rundeck step that runs another job to a step that uses the runbook imported from that job.</summary>
internal static partial class RundeckJobReference
{
    private static readonly HashSet<string> Known = new(StringComparer.Ordinal)
    {
        "name", "group", "project", "uuid", "useName", "args", "arg", "childNodes", "enabled", "ignoreNotifications", "importOptions", "nodeStep",
    };

    /// <summary>Returns the step for a job reference. The options passed to the job become the step's <c>with</c> values.</summary>
    internal static DraftStep Read(RawMap job, string step, RundeckOptions options, RunbookDraft draft)
    {
        var id = ImportedRunbook.IdOf(job.Text("name") ?? "");
        var use = new DraftStep(job.Line, step) { Use = id };
        var words = Words(job.Text("args") ?? (job["arg"] as RawMap)?.Text("line") ?? "");
        for (var i = 0; i < words.Count; i++)
        {
            var value = i + 1 < words.Count && !Option().IsMatch(words[i + 1]) ? words[i + 1] : null;
            if (Option().Match(words[i]) is not { Success: true } option || value is null)
            {
                draft.Open(job.Line, $"{words[i]} for {id}", "pass the argument under 'with' as an input name and value");
                continue;
            }

            i++;
            if (Value(value, options, out var unknown) is { } written) use.With[DraftInput.NameOf(option.Groups["name"].Value)] = written;
            else draft.Open(job.Line, $"{option.Value} {value} for {id}: {unknown!.What}", unknown.Instead);
        }

        if (job.IsYes("importOptions"))
            draft.Open(job.Line, $"importOptions for {id}", "pass each option of that job under 'with', such as mode: \"{{inputs.mode}}\"");
        if (job.IsYes("nodeStep"))
            draft.Open(job.Line, $"nodeStep for {id}",
                "the referenced runbook selects its own hosts; to override them, pass an input of type 'hosts'");
        foreach (var part in job.Fields.Where(f => !Known.Contains(f.Name)))
            draft.Open(part.Line, $"{part.Name} for {id}", "the steps of another runbook cannot be overridden");
        return use;
    }

    private static string? Value(string text, RundeckOptions options, out UnknownReference? unknown)
    {
        UnknownReference? first = null;
        var written = RundeckOptions.References().Replace(text, match =>
        {
            var found = options.Resolve(match);
            if (found is InputReference input) return $"{{{{inputs.{input.Name}}}}}";
            first ??= found as UnknownReference
                ?? new("a secret", "reference the credential in that runbook's steps, because secrets are not passed between runbooks");
            return "";
        });
        unknown = first;
        return first is null ? written : null;
    }

    /// <summary>Splits a line into words using shell quoting rules, without any expansion.</summary>
    private static List<string> Words(string line)
    {
        var words = new List<string>();
        foreach (Match word in Word().Matches(line))
        {
            var text = new StringBuilder();
            foreach (Capture part in word.Groups["part"].Captures)
                text.Append(part.ValueSpan is ['"' or '\'', .. var quoted, _] ? quoted : part.ValueSpan);
            words.Add(text.ToString());
        }

        return words;
    }

    [GeneratedRegex("(?<part>\"[^\"]*\"|'[^']*'|[^\\s\"']+|[\"'])+", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Word();

    [GeneratedRegex(@"\A-(?<name>[A-Za-z_][\w.-]*)\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Option();
}
