using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Traces an answer through a plan, so that the person who gave it does not also approve a command that derives from it.</summary>
internal static class SuppliedValues
{
    /// <summary>The first of <paramref name="steps"/> that derives from an answer of <paramref name="person"/>, with the step that asked.</summary>
    public static (int Step, int Question)? FindDerived(Session session, string person, IEnumerable<int> steps)
    {
        var answered = session.Steps.Where(s => s.AnsweredBy.Contains(person)).Select(s => s.Number).ToHashSet();
        return answered.Count == 0 ? null : FindDerived(session.Plan, answered, steps);
    }

    /// <summary>The first of <paramref name="steps"/> that derives from an answer to one of <paramref name="questions"/>.</summary>
    public static (int Step, int Question)? FindDerived(SessionPlan plan, IReadOnlySet<int> questions, IEnumerable<int> steps)
    {
        var wanted = steps.ToHashSet();
        var last = wanted.DefaultIfEmpty().Max();
        // Step ids and file names that carry an answer, each with the step that asked.
        var ids = new Dictionary<string, int>(StringComparer.Ordinal);
        var files = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var step in plan.Steps.Take(last).Where(s => s.Omitted is null))
        {
            var origin = questions.Contains(step.Number) ? step.Number : FindOrigin(step, ids, files);
            if (origin is not { } question) continue;
            if (step.Ask is null && wanted.Contains(step.Number)) return (step.Number, question);
            if (step.StepId is { } id) ids.TryAdd(id, question);
            foreach (var name in StepFileNames.FindWritten(step)) files.TryAdd(name, question);
        }

        return null;
    }

    private static int? FindOrigin(PlannedStep step, Dictionary<string, int> ids, Dictionary<string, int> files)
    {
        if (ids.Count == 0) return null;
        foreach (var reference in FindReferences(step))
        {
            // A condition that names no step, as steps['a'] or steps.exists(...) do, may read any of them.
            if (reference is null) return ids.Values.Min();
            if (ids.TryGetValue(reference, out var question)) return question;
        }

        return files.Count > 0 && StepFileNames.FindRead(step, files.Keys) is { } file ? files[file] : null;
    }

    /// <summary>Ids of the steps whose results the command, rollback, preview, condition or runbook arguments of a step read.</summary>
    private static IEnumerable<string?> FindReferences(PlannedStep step)
    {
        if (step.Template is not { } template) return [];
        var ofCondition = template.When is { } when ? StepCondition.Parse(when, out _, out _)?.Needs ?? ["steps"] : [];
        return template.Needs.Concat(FoundArguments.Needs(template)).Concat(ofCondition)
            .Select(name => name.Split('.'))
            .Where(words => words[0] == "steps")
            .Select(words => words.Length > 1 && words[1] is not ("all" or "exists" or "exists_one" or "filter" or "map") ? words[1] : null);
    }
}
