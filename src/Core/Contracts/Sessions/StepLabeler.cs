using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>
/// Decides which steps of a plan are a person's own, and what people call each step. Generated steps have numbers too, which the API and
/// <c>--step</c> need. Where those would leave gaps, steps go by their names. They are never renumbered.
/// </summary>
public sealed class StepLabeler(SessionPlan plan)
{
    private const string PreviewPrefix = "Preview: ";
    private const int MaxListedNames = 3;
    private const int MaxListedPositions = 8;
    private const int MaxQuotedLength = 80;

    private static readonly string[] Ordinals = ["first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth"];

    private readonly int _ownCount = plan.Steps.Count(step => !IsGenerated(step));

    /// <summary>Whether people know the steps by their numbers.</summary>
    public bool IsNumbered => UsesNumbers(plan.RunbookId, hasGeneratedSteps: _ownCount < plan.Steps.Length);

    private ILookup<string, PlannedStep> StepsByPreviewId =>
        field ??= plan.Steps.Where(step => step.Preview is not null).ToLookup(step => step.Preview!.PreviewStepId, StringComparer.Ordinal);

    /// <summary>Returns whether Cavra added the step to preview or check a later one.</summary>
    public static bool IsGenerated(PlannedStep step) =>
        PhraseFallback.IsPreviewStepName(step.Name) || step is { Number: 1, Name: PhraseFallback.SqlCheckStepName, Command.Argv: [@"\check"] };

    /// <summary>Words a failed step from a list's row, which has no plan. Returns null for the only command of its run.</summary>
    public static string? MentionFailure(string runbookId, RunProgress? progress, RunFailure failure)
    {
        var hasGeneratedSteps = progress is { WithoutPreviews.IsDefault: false };
        if (progress is null || UsesNumbers(runbookId, hasGeneratedSteps))
            return $"step {failure.StepNumber} ({failure.Name})";
        var ownCount = hasGeneratedSteps ? progress.WithoutPreviews.Sum(part => part.Count) : progress.Steps;
        if (IsTyped(runbookId) && ownCount == 1 && failure.StepNumber == progress.Steps)
            return null;
        return Quote(FormatName(failure.Name));
    }

    /// <summary>Returns a step's name as people read it, without the help of its plan.</summary>
    public static string FormatName(string name) =>
        PhraseFallback.IsPreviewStepName(name) ? PreviewPrefix + name[PlannedPreview.StepNamePrefix.Length..] : name;

    /// <summary>Returns the number of the first step that a generated step serves, or null for a person's own step.</summary>
    public int? FindServedStep(PlannedStep step)
    {
        if (!IsGenerated(step))
            return null;
        var previewed = StepsByPreviewId[step.StepId ?? ""].FirstOrDefault();
        return (previewed ?? plan.Steps.Skip(step.Number).FirstOrDefault(later => !IsGenerated(later)))?.Number;
    }

    /// <summary>Returns the number of the generated step that previews the step, or null if there is none.</summary>
    public int? FindPreviewStep(PlannedStep step) =>
        step.Preview is { } preview ? plan.Steps.FirstOrDefault(other => other.StepId == preview.PreviewStepId)?.Number : null;

    /// <summary>Returns what people call the step, or null if they know it by its number.</summary>
    public string? FindLabel(PlannedStep step)
    {
        if (IsNumbered)
            return null;
        if (plan.RunbookId != PlannedUndo.RunbookId)
            return FormatName(step.Name);
        return FindServedStep(step) is { } served ? PreviewPrefix + LabelUndo(plan.Steps[served - 1]) : LabelUndo(step);
    }

    /// <summary>Returns whether the step is all that its requester typed, so that it needs neither a number nor a name.</summary>
    public bool IsOnlyCommand(int number) => IsTyped(plan.RunbookId) && _ownCount == 1 && number == plan.Steps.Length;

    /// <summary>Words a step for a sentence. This can quote a command.</summary>
    public string Mention(int number)
    {
        if (IsNumbered)
            return $"step {number}";
        if (IsOnlyCommand(number))
            return plan.RunbookId == PlannedUndo.RunbookId ? "the undo" : "the command";
        return MentionWithName(number);
    }

    /// <inheritdoc cref="Mention(int)"/>
    public string Mention(IReadOnlyList<int> numbers)
    {
        if (numbers is [var only])
            return Mention(only);
        if (IsNumbered)
            return "steps " + string.Join(", ", numbers);
        return numbers.Count > MaxListedNames ? $"{numbers.Count} steps" : string.Join(", ", numbers.Select(MentionWithName));
    }

    /// <inheritdoc cref="Mention(int)"/>
    public string MentionWithName(int number)
    {
        var step = plan.Steps[number - 1];
        return FindLabel(step) is { } label ? Quote(label) : $"step {number} ({step.Name})";
    }

    /// <summary>Words some steps by their order, for text that must not quote a command. The copies of a step share its position.</summary>
    public string MentionByPosition(IReadOnlyList<int> numbers)
    {
        var originals = plan.Steps.Where(step => !IsGenerated(step)).Select(GetOriginal).Distinct().ToList();
        var positions = numbers.Select(number => originals.IndexOf(GetOriginal(plan.Steps[number - 1]))).Where(index => index >= 0).Distinct();
        var words = positions.Select(index => index == originals.Count - 1 ? "last" : FormatOrdinal(index + 1)).ToList();
        if (words.Count == 0)
            return "a preview";
        if (words is [var only])
            return $"the {only} step";
        if (words.Count > MaxListedPositions)
            return $"the {string.Join(", ", words.Take(MaxListedPositions))} and other steps";
        return $"the {string.Join(", ", words.SkipLast(1))} and {words[^1]} steps";

        static int GetOriginal(PlannedStep step) => step.Repeat?.LineStep ?? step.Repeat?.First ?? step.Number;
    }

    private static string FormatOrdinal(int position) => position switch
    {
        _ when position <= Ordinals.Length => Ordinals[position - 1],
        _ when position % 100 is >= 11 and <= 13 => $"{position}th",
        _ => $"{position}{(position % 10) switch { 1 => "st", 2 => "nd", 3 => "rd", _ => "th" }}",
    };

    private static bool IsTyped(string runbookId) => runbookId is AdHocCommand.RunbookId or PlannedUndo.RunbookId;

    private static bool UsesNumbers(string runbookId, bool hasGeneratedSteps) => !IsTyped(runbookId) && !hasGeneratedSteps;

    private static string Quote(string label) =>
        label.Length <= MaxQuotedLength ? $"“{label}”" : $"“{string.Concat(label.EnumerateRunes().Take(MaxQuotedLength))}…”";

    private static SessionId? FindOnlyUndoneRun(PlannedStep step) =>
        UndoneSteps.ListForStep(step) is [{ Steps.IsEmpty: false } only] ? only.Run : null;

    /// <summary>The planned name has the other run's step numbers, which its requester has not seen.</summary>
    private string LabelUndo(PlannedStep step)
    {
        if (FindOnlyUndoneRun(step) is not { } run)
            return step.Name;
        var parts = plan.Steps.Where(other => FindOnlyUndoneRun(other) == run).Select(other => other.Number).ToList();
        return parts.Count == 1 ? $"Undo run {run}" : $"Undo run {run} (part {parts.IndexOf(step.Number) + 1} of {parts.Count})";
    }
}
