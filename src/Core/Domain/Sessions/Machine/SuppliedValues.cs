using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Traces answers to manual steps through a plan, so that the person who answered cannot also approve a command that depends on the answer.
/// </summary>
internal static class SuppliedValues
{
    /// <summary>
    /// Returns the first of <paramref name="steps"/> that depends on an answer from <paramref name="person"/>, and the manual step that was
    /// answered.
    /// </summary>
    public static (int Step, int Question)? FindDerived(Session session, string person, IEnumerable<int> steps)
    {
        var answered = session.Steps.Where(s => s.AnsweredBy.Contains(person)).Select(s => s.Number).ToHashSet();
        return answered.Count == 0 ? null : FindDerived(session.Plan, answered, steps);
    }

    /// <summary>Returns the people whose answers any of <paramref name="steps"/> depends on, or a default array if there are none.</summary>
    public static ImmutableArray<string> FindSuppliers(Session session, ImmutableArray<int> steps)
    {
        ImmutableArray<string> people =
        [
            .. session.Steps.SelectMany(s => s.AnsweredBy).Distinct(StringComparer.Ordinal)
                .Where(person => person != "system" && FindDerived(session, person, steps) is not null),
        ];
        return people.IsEmpty ? default : people;
    }

    /// <summary>
    /// Returns the first of <paramref name="steps"/> that depends on the answer to one of <paramref name="questions"/>, and that question's
    /// step number.
    /// </summary>
    public static (int Step, int Question)? FindDerived(SessionPlan plan, IReadOnlySet<int> questions, IEnumerable<int> steps)
    {
        var wanted = steps.ToHashSet();
        var last = wanted.DefaultIfEmpty().Max();
        // Maps the ID of each step that depends on an answer to the number of the manual step.
        var ids = new Dictionary<string, int>(StringComparer.Ordinal);
        var files = new SuppliedFiles();
        foreach (var step in plan.Steps.Take(last).Where(s => s.Omitted is null))
        {
            files.TrackLinks(step);
            var ofValue = questions.Contains(step.Number) ? step.Number : FindOrigin(FindValueNames(step), ids) ?? files.FindOrigin(step);
            if ((ofValue ?? FindOrigin(FindConditionNames(step), ids)) is not { } question) continue;
            if (step.Ask is null && wanted.Contains(step.Number)) return (step.Number, question);
            if (step.StepId is { } id) ids.TryAdd(id, question);
            files.AddNamed(step, question);
            // A condition only determines whether the step runs. The step's programs never see the value, so they cannot write it to a
            // file.
            if (ofValue is not null) files.AddUnnamed(step, question);
        }

        return null;
    }

    private static int? FindOrigin(IEnumerable<string> names, Dictionary<string, int> ids)
    {
        if (ids.Count == 0) return null;
        foreach (var words in names.Select(name => name.Split('.')).Where(words => words[0] == "steps"))
        {
            // A condition without a static step name, such as `steps['a']` or `steps.exists(...)`, may read any step.
            if (words is [_] or [_, "all" or "exists" or "exists_one" or "filter" or "map", ..]) return ids.Values.Min();
            if (ids.TryGetValue(words[1], out var question)) return question;
        }

        return null;
    }

    /// <summary>Returns the names of the values that the step's command, rollback, preview or runbook arguments reference.</summary>
    private static IEnumerable<string> FindValueNames(PlannedStep step) =>
        step.Template is { } template ? template.Needs.Concat(FoundArguments.Needs(template)) : [];

    private static ImmutableArray<string> FindConditionNames(PlannedStep step) =>
        step.Template?.When is { } when ? StepCondition.Parse(when, out _, out _)?.Needs ?? ["steps"] : [];
}
