using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Shells;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Finds differences between what a Markdown runbook says and what its runs do.</summary>
public static class MarkdownRunbookWarnings
{
    /// <summary>
    /// Returns the warnings for a stored runbook. Runs use the steps that were stored with it, which an earlier release may have read
    /// differently.
    /// </summary>
    public static ImmutableArray<string> ForStoredRunbook(RunbookDocument document)
    {
        if (!MarkdownRunbookParser.IsRunbook(document.Source) || RunbookLoader.LoadStored(document.CanonicalJson).Runbook is not { } stored)
            return [];
        return FindDifference(stored, RunbookLoader.Load(document.Source, RunbookFormat.Markdown, defaultId: document.RunbookId)) is { } difference
            ? [$"{document.RunbookId} was saved by a Cavra release that parsed Markdown differently. This run uses the saved steps. {difference} Review "
                + "the document with `cavra runbook check`, and save it again."]
            : [];
    }

    private static string? FindDifference(Runbook stored, RunbookLoadResult current)
    {
        if (current.Runbook is not { } runbook)
            return $"This release would reject line {current.Problems[0].Line}: {current.Problems[0].Message}";
        var (before, after) = (DescribeSteps(stored), DescribeSteps(new ShellComparison(runbook, stored, isMarkdown: true).WithStoredShells));
        var same = before.Zip(after).TakeWhile(pair => pair.First == pair.Second).Count();
        return same < after.Count ? $"This release would plan step {same + 1} (line {current.StepLines[same]}) differently."
            : same < before.Count ? $"This release would omit step {same + 1} and all later steps."
            : null;
    }

    /// <summary>Describes what each step does. Names, descriptions and generated step IDs do not affect that.</summary>
    private static List<string> DescribeSteps(Runbook runbook)
    {
        var ids = runbook.Steps.Select(s => s.StepId).ToList();
        return [.. runbook.Steps.Select(step => StepReferenceRegex.Replace(
            string.Join('\0', [
                step.When, string.Join(' ', step.Hosts), .. step.Ask?.Answers ?? step.Command.Argv, "",
                .. step.Rollback is { Ask: null } rollback ? rollback.Command.Argv : [],
            ]),
            reference => string.Create(CultureInfo.InvariantCulture, $"#{ids.IndexOf(reference.Value)}")))];
    }

    private static BoundedRegex StepReferenceRegex => field ??= new(@"(?<=\bsteps\.)\w+");
}
