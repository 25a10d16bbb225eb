using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Importers;

/// <summary>
/// Repairs a draft until the runbook loader accepts it. Each part that the loader rejects is restricted or removed and then reported, so
/// the validation rules exist only in the loader.
/// </summary>
internal static class DraftRepairer
{
    private const string SafeValuePattern = "[A-Za-z0-9_.,/:@%+-]*";

    // Each round fixes all the problems that the loader reports, and the loader reports at most 50.
    private const int MaxRounds = 100;

    /// <summary>Repairs the draft and returns the runbook's YAML.</summary>
    /// <exception cref="ImportException">The draft exceeds a runbook limit.</exception>
    internal static string RepairAndSerialize(RunbookDraft draft)
    {
        IReadOnlyList<RunbookProblem> problems = [];
        for (var round = 0; round < MaxRounds; round++)
        {
            problems = RunbookLoader.ValidateStandalone(DraftYamlWriter.Serialize(draft, includeOpenPoints: false));
            if (problems.Count == 0) return SerializeWithOpenPoints(draft);
            var repairedSteps = new HashSet<int>();
            var fixedCount = 0;
            foreach (var problem in problems) fixedCount += TryFixProblem(draft, problem, repairedSteps) ? 1 : 0;
            if (fixedCount == 0) break;
        }

        throw new ImportException(ImportException.TooLarge, 0,
            $"the file cannot be converted to a runbook: {problems[0].Path}: {problems[0].Message}");
    }

    private static string SerializeWithOpenPoints(RunbookDraft draft)
    {
        var text = DraftYamlWriter.Serialize(draft, includeOpenPoints: true);
        return Encoding.UTF8.GetByteCount(text) <= RunbookLoader.MaxBytes ? text
            : throw new ImportException(
                ImportException.TooLarge, 0,
                    $"the runbook would be larger than {RunbookLoader.MaxBytes >> 10} KiB; split the file and import each part");
    }

    /// <summary>Tries to fix a loader problem by changing the draft. Returns whether the draft changed.</summary>
    private static bool TryFixProblem(RunbookDraft draft, RunbookProblem problem, HashSet<int> repairedSteps)
    {
        if (ProblemPathRegex.Match(problem.Path) is not { Success: true } location)
            return false;
        var index = int.Parse(location.Groups["index"].ValueSpan);
        if (location.Groups["list"].Value == "inputs")
            return TryRemoveInputField(draft, draft.Inputs[index], location.Groups["field"].Value, problem.Message);
        var step = draft.GetTopLevelEntries().ElementAt(index)[location.Groups["inner"] is { Success: true } inner ? int.Parse(inner.ValueSpan) : 0];
        index = draft.Steps.IndexOf(step);
        if (!repairedSteps.Add(index) || step.ToDo is not null) return false;
        if (TryRestrictInputs(draft, problem.Message, step)) return true;
        draft.Steps[index] = draft.CreatePlaceholderStep(
            step.Line, step.Name, $"the step '{step.Name}': {problem.Message}", "rewrite its command manually");
        (draft.Steps[index].When, draft.Steps[index].Group) = (step.When, step.Group);
        return true;
    }

    private static bool TryRemoveInputField(RunbookDraft draft, DraftInput input, string field, string message)
    {
        switch (field)
        {
            case "pattern" when input.Pattern is not null:
                input.Pattern = null;
                break;
            case "default" when input.Default is not null:
                input.Default = null;
                break;
            case "default" when input.DefaultItems.Count > 0:
                input.DefaultItems = [];
                break;
            case "enum" when input.Enum.Count > 0:
                input.Enum = [];
                break;
            case "description" when input.Description is not null:
                input.Description = null;
                break;
            default:
                return false;
        }

        draft.ReportMissing(input.Line, $"{field} of the input {input.Name}: {message}", $"change or remove the {field}");
        return true;
    }

    /// <summary>Restricts the inputs named in a loader error to safe characters, so that a value used in code cannot inject code.</summary>
    private static bool TryRestrictInputs(RunbookDraft draft, string message, DraftStep step)
    {
        var isRestricted = false;
        foreach (Match reference in InputReferenceRegex.Matches(message))
        {
            if (draft.Inputs.Find(i => i.Name == reference.Groups["name"].Value) is not { Type: null, Pattern: null, Enum.Count: 0 } input)
                continue;
            if (input.Default is { } value && !Regex.IsMatch(value, $"\\A{SafeValuePattern}\\z", RegexOptions.NonBacktracking))
                continue;
            input.Pattern = SafeValuePattern;
            draft.ReportMissing(
                input.Line,
                $"arbitrary values for {input.Name}, because the step '{step.Name}' uses this input in code; only letters, digits and _.,/:@%+- are allowed",
                "to allow more characters, first change the step so that the value cannot run as code, then edit 'pattern'"
            );
            isRestricted = true;
        }

        return isRestricted;
    }

    private static BoundedRegex ProblemPathRegex => field ??= new(
        @"\A(?<list>steps|inputs)\[(?<index>\d+)\](\.steps\[(?<inner>\d+)\])?(\.(?<field>[a-z_]+))?",
        RegexOptions.ExplicitCapture, limitMs: 30_000);

    private static BoundedRegex InputReferenceRegex => field ??= new(@"\{\{inputs\.(?<name>\w+)\}\}", RegexOptions.ExplicitCapture, limitMs: 30_000);
}
