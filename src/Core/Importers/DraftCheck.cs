using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Importers;

/// <summary>
/// Repairs a draft until the runbook loader accepts it. Each part that the loader rejects is restricted or removed and then reported, so
/// the validation rules exist only in the loader.
/// </summary>
internal static partial class DraftCheck
{
    private const string Harmless = "[A-Za-z0-9_.,/:@%+-]*";

    // Each round fixes all the problems that the loader reports, and the loader reports at most 50.
    private const int MaxRounds = 100;

    /// <summary>Repairs the draft and returns the runbook's YAML.</summary>
    /// <exception cref="ImportException">The draft exceeds a runbook limit.</exception>
    internal static string Settle(RunbookDraft draft)
    {
        IReadOnlyList<RunbookProblem> problems = [];
        for (var round = 0; round < MaxRounds; round++)
        {
            problems = RunbookLoader.OwnProblems(DraftYaml.Write(draft, withPoints: false));
            if (problems.Count == 0) return WithPoints(draft);
            var steps = new HashSet<int>();
            var settled = 0;
            foreach (var problem in problems) settled += Settle(draft, problem, steps) ? 1 : 0;
            if (settled == 0) break;
        }

        throw new ImportException(ImportException.TooLarge, 0,
            $"the file cannot be converted to a runbook: {problems[0].Path}: {problems[0].Message}");
    }

    private static string WithPoints(RunbookDraft draft)
    {
        var text = DraftYaml.Write(draft, withPoints: true);
        return Encoding.UTF8.GetByteCount(text) <= RunbookLoader.MaxBytes ? text
            : throw new ImportException(
                ImportException.TooLarge, 0,
                    $"the runbook would be larger than {RunbookLoader.MaxBytes >> 10} KiB; split the file and import each part");
    }

    /// <summary>Tries to fix a loader problem by changing the draft. Returns whether the draft changed.</summary>
    private static bool Settle(RunbookDraft draft, RunbookProblem problem, HashSet<int> steps)
    {
        if (Place().Match(problem.Path) is not { Success: true } place) return false;
        var index = int.Parse(place.Groups["index"].ValueSpan);
        if (place.Groups["list"].Value == "inputs") return SettleInput(draft, draft.Inputs[index], place.Groups["field"].Value, problem.Message);
        var step = draft.Together().ElementAt(index)[place.Groups["inner"] is { Success: true } inner ? int.Parse(inner.ValueSpan) : 0];
        index = draft.Steps.IndexOf(step);
        if (!steps.Add(index) || step.ToDo is not null) return false;
        if (Restrict(draft, problem.Message, step)) return true;
        draft.Steps[index] = draft.ToWrite(step.Line, step.Name, $"the step '{step.Name}': {problem.Message}", "rewrite its command manually");
        (draft.Steps[index].When, draft.Steps[index].Group) = (step.When, step.Group);
        return true;
    }

    private static bool SettleInput(RunbookDraft draft, DraftInput input, string field, string message)
    {
        switch (field)
        {
            case "pattern" when input.Pattern is not null:
                input.Pattern = null;
                break;
            case "default" when input.Default is not null:
                input.Default = null;
                break;
            case "default" when input.Defaults.Count > 0:
                input.Defaults = [];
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

        draft.Miss(input.Line, $"{field} of the input {input.Name}: {message}", $"change or remove the {field}");
        return true;
    }

    /// <summary>Restricts the inputs named in a loader error to safe characters, so that a value used in code cannot inject code.</summary>
    private static bool Restrict(RunbookDraft draft, string message, DraftStep step)
    {
        var isRestricted = false;
        foreach (Match named in Template().Matches(message))
        {
            if (draft.Inputs.Find(i => i.Name == named.Groups["name"].Value) is not { Type: null, Pattern: null, Enum.Count: 0 } input) continue;
            if (input.Default is { } value && !Regex.IsMatch(value, $"\\A{Harmless}\\z", RegexOptions.NonBacktracking)) continue;
            input.Pattern = Harmless;
            draft.Miss(
                input.Line,
                $"arbitrary values for {input.Name}: the step '{step.Name}' uses it in code, so only letters, digits and _.,/:@%+- are allowed",
                "allow more characters in 'pattern' only if you change the step to pass the value as data"
            );
            isRestricted = true;
        }

        return isRestricted;
    }

    [GeneratedRegex(
        @"\A(?<list>steps|inputs)\[(?<index>\d+)\](\.steps\[(?<inner>\d+)\])?(\.(?<field>[a-z_]+))?",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 30_000
    )]
    private static partial Regex Place();

    [GeneratedRegex(@"\{\{inputs\.(?<name>\w+)\}\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Template();
}
